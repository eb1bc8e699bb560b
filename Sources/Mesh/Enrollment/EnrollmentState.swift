// The join tokens of a mesh and what came of them, as a value: which token is good, and who may become a voter.
import CommandSupport
import Transport

/// What the holder of a token gets.
package struct JoinGrant: Codable, Hashable, Sendable {
    package let role: JoinRole
    package let buildClass: String
    /// The only name that it may take, even one that is in use. Nil: any free one.
    package let name: String?
    /// Lifetime of the certificate; nil: that of a node's.
    package let certificateDays: Int?
    /// Further classes, as a server for buildx needs them.
    package var otherClasses: [String]?
    /// As `CertificateSubject.isServer`.
    package var isServer: Bool?
    /// Set for a pool token, whose uses are not counted: seconds after which an absent worker is forgotten.
    package private(set) var forgetAfter: Int64?

    package var isPool: Bool { forgetAfter != nil }

    package var classes: [String] { [buildClass] + (otherClasses ?? []) }

    package init(role: JoinRole, buildClass: String, name: String? = nil, certificateDays: Int? = nil) {
        self.role = role
        self.buildClass = buildClass
        self.name = name
        self.certificateDays = certificateDays
    }

    package static func pool(buildClass: String, forgetAfter: Duration? = nil) -> Self {
        var grant = Self(role: .node, buildClass: buildClass)
        grant.forgetAfter = forgetAfter?.components.seconds ?? 3_600
        return grant
    }
}

package struct TokenRecord: Codable, Hashable, Sendable {
    let hash: String
    package let grant: JoinGrant
    /// Unix seconds: the last one in which it is valid.
    package let expires: Int64
    package internal(set) var usesLeft: Int

    /// For logs and for revoking it; not secret.
    package var id: String { String(hash.prefix(12)) }
}

/// Why a host is not let in.
struct JoinRejection: Error, Equatable, CustomStringConvertible {
    let reason: Refusals.Reason
    let description: String
    /// The same request may succeed soon.
    let isTransient: Bool

    init(_ reason: Refusals.Reason, _ description: String, isTransient: Bool = false) {
        self.reason = reason
        self.description = description
        self.isTransient = isTransient
    }
}

package struct EnrollmentState: Codable, Equatable, Sendable {
    static let currentVersion = 1
    package static let lifetimeMax = Duration.seconds(7 * 86_400)
    package static let poolLifetimeMax = Duration.seconds(3_650 * 86_400)
    package static let usesMax = 1_000
    static let tokensMax = 1_000
    /// Seconds for which an expired token is kept, so that its holder is told that it has expired.
    static let retention: Int64 = 7 * 86_400
    private static let seedsMax = 16
    private static let advice = "; create another with `weft mesh token create` on the first node"

    var version = Self.currentVersion
    package private(set) var tokens: [TokenRecord] = []
    var growth = VoterGrowth()
    var pool: WorkerPool?
    /// Peer addresses of nodes that joined, voters first: the first node has no others in its config.
    private(set) var seeds: [String] = []

    mutating func add(_ token: JoinToken, _ grant: JoinGrant, uses: Int, seconds: Int64, now: Int64) throws {
        tokens.removeAll { $0.expires + Self.retention < now }
        if tokens.count >= Self.tokensMax { tokens.removeAll { $0.expires < now || $0.usesLeft <= 0 } }
        guard tokens.count < Self.tokensMax else {
            throw UsageError("there are \(Self.tokensMax) valid join tokens, which is the limit: revoke some")
        }
        tokens.append(TokenRecord(hash: token.hash, grant: grant, expires: now + seconds, usesLeft: uses))
    }

    /// False when there is none with this ID.
    package mutating func revoke(_ id: String) -> Bool {
        let count = tokens.count
        tokens.removeAll { $0.id == id }
        return tokens.count < count
    }

    /// Gives their IDs.
    package mutating func revokeAll() -> [String] {
        defer { tokens = [] }
        return tokens.map(\.id)
    }

    /// Hashes are compared, so the time that this takes says nothing about a secret.
    func check(_ token: JoinToken, now: Int64) throws(JoinRejection) -> TokenRecord {
        let hash = token.hash
        guard let record = tokens.first(where: { $0.hash == hash }) else {
            throw JoinRejection(.tokenUnknown, "the join token is unknown: it is mistyped or was revoked" + Self.advice)
        }
        guard now <= record.expires else {
            throw JoinRejection(
                .tokenExpired, "the join token \(record.id) expired at \(Clock.text(record.expires))" + Self.advice)
        }
        guard record.usesLeft > 0 else {
            throw JoinRejection(.tokenUsedUp, "the join token \(record.id) is used up" + Self.advice)
        }
        return record
    }

    /// Nil unless the token is valid.
    package func grant(of token: JoinToken, now: Int64) -> JoinGrant? { try? check(token, now: now).grant }

    mutating func addWorker(_ name: String, forgetAfter: Int64) throws(JoinRejection) {
        var workers = pool ?? WorkerPool()
        try workers.add(name, forgetAfter: forgetAfter)
        pool = workers
    }

    /// - Parameter address: a node's peer address.
    mutating func use(_ record: TokenRecord, name: String, address: String?, isRejoin: Bool = false) {
        pool?.remove(name)
        for index in tokens.indices where tokens[index].hash == record.hash { tokens[index].usesLeft -= 1 }
        let isVoter = record.grant.role == .voter
        if !isRejoin {
            growth.candidates.removeAll { $0 == name }
            if isVoter { growth.candidates.append(name) }
        }
        guard let address else { return }
        seeds.removeAll { $0 == address }
        seeds = Array((isVoter ? [address] + seeds : seeds + [address]).prefix(Self.seedsMax))
    }
}
