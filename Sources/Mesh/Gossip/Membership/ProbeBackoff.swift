// Decides by how much failure detection slows down while this node, or the whole mesh, is overloaded.

/// Lifeguard's local health alone settles at a fixed share of failed probes. Each of them costs handshakes, and signature
/// checks on every member, which keeps an overloaded mesh overloaded. So refuted suspicions slow down all members.
struct ProbeBackoff: Sendable {
    /// How long a refutation counts, in nanoseconds.
    private static let window = 60 * Timing.second
    /// `meshFactor` grows by one for each twentieth of the members that has refuted, and for no fewer than eight.
    private static func membersPerStep(of members: Int) -> Int { max(8, members / 20) }

    private let isEnabled: Bool
    /// By name hash, so that one flapping member counts once.
    private var refutedAt: [UInt64: Moment] = [:]
    /// Lifeguard's local health: 0 is best.
    private(set) var health = 0

    init(isEnabled: Bool) { self.isEnabled = isEnabled }

    mutating func adjustHealth(by change: Int) {
        if isEnabled { health = min(max(health + change, 0), Timing.healthMax - 1) }
    }

    mutating func noteRefutation(by member: UInt64, at now: Moment) { if isEnabled { refutedAt[member] = now } }

    mutating func expire(at now: Moment) { refutedAt = refutedAt.filter { now.since($0.value) < Self.window } }

    /// Multiplies the timeouts of suspicions and of probes for others, and both the interval and the size of gossip
    /// packets: the same news then takes fewer RPCs.
    func meshFactor(members: Int) -> Int64 {
        Int64(min(1 + refutedAt.count / Self.membersPerStep(of: members), Timing.healthMax))
    }

    /// Multiplies the interval and the timeout of this node's probes.
    func probeFactor(members: Int) -> Int64 { max(Int64(1 + health), meshFactor(members: members)) }
}
