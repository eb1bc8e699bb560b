// Signatures that cost nothing but are as long as real ones, and the count of those that were checked.
import Gossip
import MembershipSimulation
import Synchronization

final class CountedSigner: RecordSigner {
    /// Ed25519 (RFC 8032).
    private static let bytesCount = 64

    private let name: NodeName
    private let checks = Atomic(0)

    init(_ name: NodeName) { self.name = name }

    var checked: Int { checks.load(ordering: .relaxed) }

    func signature(of message: [UInt8]) -> [UInt8] { Self.signature(of: message, by: name) }

    func isGenuine(_ signature: [UInt8], of message: [UInt8], by name: NodeName, key: [UInt8]) -> Bool {
        _ = checks.wrappingAdd(1, ordering: .relaxed)
        return key == FakeSigner.key(of: name) && signature == Self.signature(of: message, by: name)
    }

    private static func signature(of message: [UInt8], by name: NodeName) -> [UInt8] {
        let short = FakeSigner(name).signature(of: message)
        return short + [UInt8](repeating: 0, count: bytesCount - short.count)
    }
}
