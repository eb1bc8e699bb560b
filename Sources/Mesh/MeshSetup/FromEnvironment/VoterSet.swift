// The voters of a StatefulSet, by their DNS names. The first label is the name of pod and node.
import CommandSupport
import MeshProtocol
import PKI

struct VoterSet: Sendable {
    let hosts: [HostAddress]
    let names: [String]
    private let position: Int

    init(_ text: String, own: String) throws {
        let words = text.split { $0 == "," || $0.isWhitespace }
        hosts = try words.map { try HostAddress(String($0)) }
        names = words.map { String($0.prefix { $0 != "." }) }
        for name in names { try MeshName.check(name) }
        guard let position = names.firstIndex(of: own), Set(names).count == names.count else {
            throw UsageError("list each voter's DNS name once, among them one that begins with `\(own).`")
        }
        self.position = position
    }

    var own: String { names[position] }
    var host: HostAddress { hosts[position] }
    var isFirst: Bool { position == 0 }

    /// With those that the set may grow by: a new voter adds itself before the others restart with the longer list.
    var administrators: [String] {
        guard names[0].hasSuffix("-0") else { return names }
        return Set(names + (0..<LedgerLimits.votersMax).map { "\(names[0].dropLast())\($0)" }).sorted()
    }
}
