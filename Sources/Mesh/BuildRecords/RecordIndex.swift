// What a node knows of its records: who may see them, which are lost, and which must go. No I/O.
import MeshProtocol
package import RPC

package struct RecordLimits: Sendable {
    let bytes: Int
    let age: Duration
    /// Their summaries are in memory.
    let count = 10_000

    package init(bytes: Int, age: Duration) {
        self.bytes = bytes
        self.age = age
    }
}

package struct RecordCaller: Sendable {
    let peer: PeerIdentity
    let isAdministrator: Bool

    package init(_ peer: PeerIdentity, isAdministrator: Bool) {
        self.peer = peer
        self.isAdministrator = isAdministrator
    }

    func maySee(_ build: BuildSummary) -> Bool { isAdministrator || peer.mayRead(build) }
    func owns(_ build: BuildSummary) -> Bool { peer.name == build.owner && peer.mayRead(build) }

    /// A job's record has the scope of its certificate, whatever its client wrote.
    func labelled(_ build: BuildSummary) -> BuildSummary {
        var build = build
        build.isTenantVerified = !peer.scope.isEmpty
        guard peer.isJob || build.isTenantVerified else { return build }
        build.scope = peer.scope
        build.tenant = peer.repository
        return build
    }

    func mayCancel(_ build: BuildSummary) -> Bool {
        isAdministrator || maySee(build) && [build.owner, build.origin?.caller].contains(peer.name)
    }
}

struct StoredRecord {
    /// For the summary, and the last blocks of the streams.
    private static let overheadBytes = 12 << 10

    var summary: BuildSummary
    /// Unix milliseconds on this node's clock.
    var updatedAt: Int64
    var lengths: [RecordStream: Int] = [:]
    /// This node had no space for the rest of the log.
    var isLogClosed = false
    var isPrimary = false

    var bytes: Int { lengths.values.reduce(Self.overheadBytes, +) }
}

struct RecordIndex {
    /// Without an append for so many milliseconds, a running build is lost.
    static let heartbeatTimeout: Int64 = 15_000

    let limits: RecordLimits
    private var records: [String: StoredRecord] = [:]
    private var classBytes: [String: Int] = [:]

    init(_ limits: RecordLimits) { self.limits = limits }

    var bytes: Int { classBytes.values.reduce(0, +) }

    subscript(id: String) -> StoredRecord? {
        get { records[id] }
        set {
            if let old = records[id] { classBytes[old.summary.buildClass, default: 0] -= old.bytes }
            if let newValue { classBytes[newValue.summary.buildClass, default: 0] += newValue.bytes }
            records[id] = newValue
        }
    }

    func list(_ filter: BuildFilter, for caller: RecordCaller) -> [BuildSummary] {
        let found = records.values.map(\.summary).filter { build in
            caller.maySee(build) && build.startedAt >= filter.startedSince
                && (build.id.hasPrefix(filter.idPrefix) || filter.isByGroup && build.groupID.hasPrefix(filter.idPrefix))
                && (filter.project.isEmpty || build.project == filter.project)
                && (!filter.isRunning || build.outcome == .running)
        }
        return found.newest(filter)
    }

    func silent(at now: Int64) -> [StoredRecord] {
        records.values.filter { $0.summary.outcome == .running && now - $0.updatedAt >= Self.heartbeatTimeout }
    }

    func expired(at now: Int64) -> [String] {
        let oldest = now - Int64(limits.age.milliseconds)
        return records.filter { $1.summary.outcome != .running && $1.updatedAt < oldest }.map(\.key)
    }

    func fits(_ more: Int, isNew: Bool) -> Bool {
        bytes + more <= limits.bytes && records.count + (isNew ? 1 : 0) <= limits.count
    }

    /// The oldest finished record of the class that takes the most space. A class never displaces one that takes less.
    func victim(for writer: BuildSummary?) -> String? {
        let floor = writer.flatMap { classBytes[$0.buildClass] } ?? 0
        for (name, _) in classBytes.filter({ $1 >= floor }).sorted(by: { ($0.value, $0.key) > ($1.value, $1.key) }) {
            let finished = records.lazy.filter {
                $1.summary.buildClass == name && $1.summary.outcome != .running && $0 != writer?.id
            }
            if let oldest = finished.min(by: { $0.value.updatedAt < $1.value.updatedAt }) { return oldest.key }
        }
        return nil
    }
}

extension [BuildSummary] {
    /// All builds of a group have its start time, so every node ranks the groups alike, whichever of their builds it has.
    func newest(_ filter: BuildFilter) -> [BuildSummary] {
        func rank(_ build: BuildSummary) -> (Int64, id: String) {
            filter.isByGroup
                ? (build.origin?.commandStartedAt ?? build.startedAt, build.groupID) : (build.startedAt, build.id)
        }
        var seen: Set<String> = []
        return sorted { rank($0) > rank($1) }.prefix { build in
            seen.insert(rank(build).id)
            return seen.count <= filter.limit
        }
    }
}
