// The version that hosts of a mesh state to each other (MeshInternals.md#the-protocol-version).
import CommandSupport

/// Hosts work together only if their protocols are equal. The form of `header` must never change, since it is how any two
/// releases tell that they differ.
package struct MeshVersion: Hashable, Codable, Sendable, CustomStringConvertible {
    /// The first change after a release to a message, a route or the formula of a step's key raises the protocol.
    package static let current = MeshVersion(protocolNumber: 13, program: Program.version)

    private static let programBytesMax = 32

    /// It is 0 for a host that states no version.
    package let protocolNumber: UInt32
    package let program: String

    private init(protocolNumber: UInt32, program: String) {
        self.protocolNumber = protocolNumber
        self.program = program
    }

    /// weft 0.4.0 and earlier send no header.
    package init(header: String?) {
        let words = (header ?? "").split(separator: " ")
        guard words.count == 2, let number = UInt32(words[0]), words[1].utf8.count <= Self.programBytesMax,
            words[1].utf8.allSatisfy({ (0x21...0x7E).contains($0) })
        else {
            self.init(protocolNumber: 0, program: "0.4.0 or older")
            return
        }
        self.init(protocolNumber: number, program: String(words[1]))
    }

    package var header: String { "\(protocolNumber) \(program)" }

    package var isCompatible: Bool { protocolNumber == Self.current.protocolNumber }

    package var description: String {
        "weft \(program) (mesh protocol \(protocolNumber == 0 ? "12 or older" : "\(protocolNumber)"))"
    }
}

/// `IncompatibleHost` is a host whose protocol is not this program's.
package struct IncompatibleHost: Hashable, Codable, Sendable, CustomStringConvertible {
    package enum Role: String, Codable, Sendable {
        case node, client
        /// It has no certificate, so its name is its IP address.
        case host
    }

    package static let advice = "the same version on all hosts of the mesh"

    package let role: Role
    package let name: String
    package let version: MeshVersion

    package init(_ role: Role, name: String, version: MeshVersion) {
        self.role = role
        self.name = name
        self.version = version
    }

    package var description: String { "\(role) \(name) has \(version)" }

    /// - Parameter own: how the reader knows the host of this process.
    package func refusal(by own: String) -> String {
        "weft versions differ: \(own) has \(MeshVersion.current), and \(self). Install \(Self.advice)"
    }
}
