// `setup.json`: marks a directory whose configs `weft node --from-env` generates, and keeps what the node was told when it joined.
import CommandSupport
import FoundationEssentials
import PKI
import SystemPackage

struct SetupState: Codable {
    struct Membership: Codable {
        let name: String
        var host: String
        let isVoter: Bool
        let isPool: Bool
        let nodes: [String]
        /// `SharedConfig` of the first node.
        let config: [String: String]
    }

    private static let fileName = "setup.json"
    private static let currentVersion = 1

    private var version = Self.currentVersion
    /// Nil for a node that has the CA.
    let membership: Membership?
    /// Of a node that has the CA.
    let name: String?

    init(_ membership: Membership) {
        self.membership = membership
        name = nil
    }
    init(authority name: String) {
        membership = nil
        self.name = name
    }

    static func read(in directory: FilePath) throws -> Self? {
        let path = directory.appending(fileName)
        guard let text = try CertificateFiles.readIfPresent(path) else { return nil }
        guard let state = try? JSONDecoder().decode(Self.self, from: Data(text.utf8)), state.version == currentVersion
        else { throw UsageError("\(path) is damaged or of a newer weft: restore it, or upgrade weft") }
        return state
    }

    func write(to directory: FilePath) throws {
        let text = String(decoding: try JSONEncoder().encode(self), as: UTF8.self) + "\n"
        try CertificateFiles.write(text, to: directory.appending(Self.fileName), isSecret: false, replaces: true)
    }
}
