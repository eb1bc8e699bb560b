// A node's config as values, all defaults applied.
package import Images

package struct NodeSettings: Equatable, Sendable {
    package let name: String
    package let zone: String
    /// Absolute, or relative to where the file's path began.
    package let store: String
    /// Nil for a node without a mesh.
    package let tls: TLSFiles?
    /// Nil for a node without a mesh.
    package let peers: PeerSettings?
    package let registry: RegistrySettings
    package let capacity: CapacitySettings
    package let platforms: PlatformSettings
    /// At least one, each name once.
    package internal(set) var classes: [BuildClass]
    package let uploads: [UploadRule]
    package let cache: RemoteCacheSettings?
    /// Clients, nodes and classes.
    package let administrators: [Principal]
    /// Nil for a mesh without one.
    package let ledger: LedgerSettings?
    /// Of repos in the ledger.
    package let repoNames: RepoNames
    /// Where builds by werf take their locks; nil: nowhere. Only nodes that speak to the ledger's etcd have it.
    package let locks: Endpoint?
    /// Nil: no metrics.
    package let metrics: Endpoint?
    /// Nil: none.
    package let dashboard: DashboardSettings?
    package let records: RecordSettings
    package let log: LogSettings
    package let drainTimeout: Duration
    /// Nil: this node accepts no OIDC tokens.
    package internal(set) var login: LoginSettings?
    package internal(set) var policyMode = Policy.Mode.auto

    /// All to whom this config gives a permission.
    package var principals: [Principal] {
        administrators + (tls?.renews ?? []) + (registry.push + registry.pull).flatMap(\.who) + registry.localImages
    }

    package func buildClass(_ name: String) -> BuildClass? { classes.first { $0.name == name } }
}

/// Paths of files that existed when the config was read.
package struct TLSFiles: Equatable, Sendable {
    package let certificate: String
    package let key: String
    package let authority: String
    package let denied: String?
    /// This node may renew others' certificates.
    package let authorityKey: String?
    /// Clients whose certificates it may renew.
    package let renews: [Principal]
    /// The CA directory with the join tokens that this node accepts.
    package var enrollment: String?

    package init(
        certificate: String, key: String, authority: String, denied: String? = nil, authorityKey: String? = nil,
        renews: [Principal] = []
    ) {
        self.certificate = certificate
        self.key = key
        self.authority = authority
        self.denied = denied
        self.authorityKey = authorityKey
        self.renews = renews
    }
}

package struct PeerSettings: Equatable, Sendable {
    package let listen: Endpoint
    package let advertise: Endpoint
    /// False where `advertise` is the default.
    package let setsAdvertise: Bool
    package let join: [Endpoint]
}

package struct CapacitySettings: Equatable, Sendable {
    package static let defaultReserve = 5 << 30
    package static let defaultUsers = 0x7000_0000

    /// Stages at once.
    package let slots: Int
    /// Layers that come at once.
    package let transfers: Int
    /// Bytes.
    package let memory: Int
    /// Bytes; nil: no bound of its own.
    package let disk: Int?
    /// Bytes left free: with less, stages wait for eviction. Nil: the default.
    package let reserve: Int?
    /// The first of 65,536 ids of this host that stand for users of stages.
    package let users: Int

    /// The default shrinks to a tenth of a small disk.
    package func reserveBytes(onDiskOf diskBytes: Int64) -> Int64 {
        reserve.map { Int64($0) } ?? Self.defaultReserve(onDiskOf: diskBytes)
    }

    package static func defaultReserve(onDiskOf diskBytes: Int64) -> Int64 {
        min(Int64(defaultReserve), diskBytes / 10)
    }

    /// Bytes that are kept for one stage of the class while it runs: its limit; a slot's share where it has none of its own.
    package func share(of buildClass: BuildClass) -> Int {
        buildClass.memory < memory ? buildClass.memory : memory / max(slots, 1)
    }

    /// Stages of the class that fit beside each other.
    package func slots(of buildClass: BuildClass) -> Int {
        min(slots, max(memory / max(share(of: buildClass), 1), 1))
    }
}

package struct BuildClass: Equatable, Sendable {
    package enum Network: String, CaseIterable, Sendable { case host, nat, none }
    package enum Users: String, CaseIterable, Sendable { case own, auto, host }

    static let usualProcesses = 4_096
    static let usualTime = Duration.seconds(3_600)
    static let usualShellTime = Duration.seconds(30 * 60)

    package let name: String
    package let network: Network
    package let users: Users
    package let publish: [RepoPattern]
    /// Bytes of one stage.
    package internal(set) var memory: Int
    /// Of one stage.
    package let processes: Int
    /// Of one stage.
    package let time: Duration
    /// Other classes whose stages it may reuse.
    package let reuse: [String]
    /// Of an introspection shell; zero forbids them.
    package var shellTime = Self.usualShellTime
    /// Its reviews may use what a secret has touched on the protected refs of their repository.
    package var reusesSecrets = false
    /// Nodes pull its bases from these whatever `network` is; nil where the key is not set.
    package var registries: [String]?
    /// False where `memory` is only what the node has.
    package internal(set) var setsMemory = false

    package var setsProcesses: Bool { processes != Self.usualProcesses }

    /// - Parameter repository: that of the job's scope; empty without one.
    package func mayPublish(to repo: String, from repository: String = "") -> Bool {
        publish.contains { $0.expanded(for: repository)?.matchesInRegistry(repo) == true }
    }
}

/// How many build records a node keeps.
package struct RecordSettings: Equatable, Sendable {
    /// Bytes; nil: the default.
    let size: Int?
    package let age: Duration

    package func bytes(onDiskOf diskBytes: Int64) -> Int { size ?? min(1 << 30, Int(diskBytes / 50)) }
}

package struct LogSettings: Equatable, Sendable {
    package enum Level: String, CaseIterable, Sendable { case debug, info, warning, error }
    package enum Format: String, CaseIterable, Sendable { case text, json }

    package let level: Level
    package let format: Format

    package init(level: Level, format: Format) {
        self.level = level
        self.format = format
    }
}

extension NodeSettings {
    /// False for a standalone registry, and for a node without slots.
    package var runsSteps: Bool { peers != nil && capacity.slots > 0 }
}
