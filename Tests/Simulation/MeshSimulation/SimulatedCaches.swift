// The cache mounts of all nodes, with files in them. Snapshots are chosen by the real `MountSnapshots`.
import Digests
import Stages
import Synchronization

/// A step's text is its program: `read NAME@VERSION` fails without that file, `try NAME@VERSION` goes on without it, and
/// `write NAME@VERSION` replaces it. To miss a file or to read another version than the expected one breaks the rule.
package final class SimulatedCaches: Sendable {
    private typealias Files = [Substring: Substring]

    private struct Host {
        var caches: [BlobDigest: MountSnapshots] = [:]
        var usedAt: [CacheMountUse: Int64] = [:]
    }

    private struct State {
        var hosts: [String: Host] = [:]
        /// By snapshot.
        var files: [BlobDigest: Files] = [:]
    }

    private let world: SimulatedWorld
    /// Nodes that ignore needs, for a story that is to find that: each step gets the node's latest snapshot.
    private let careless: Set<String>
    private let state = Mutex(State())

    init(_ world: SimulatedWorld, careless: Set<String>) {
        self.world = world
        self.careless = careless
    }

    func answer(_ query: CacheMountQuery, at node: String) -> CacheMountReport {
        let now = world.milliseconds
        return state.withLock { state in
            let used = state.hosts[node]?.usedAt.filter { query.uses.contains($0.key) } ?? [:]
            let items =
                careless.contains(node)
                ? [] : query.items.compactMap { state.hosts[node]?.caches[$0.cache]?.answer($0) }
            return CacheMountReport(warmth: used.mapValues { CacheMountWarmth(idle: now - $0) }, items: items)
        }
    }

    /// Runs the step's program around `work`, and gives the ID of its write.
    func run(_ order: ExecRequest, at node: String, _ work: () async throws -> Void) async throws -> BlobDigest? {
        guard let cache = MountedCache.all(in: order.work.mounts, of: order.title).first else {
            try await work()
            return nil
        }
        let need = careless.contains(node) ? CacheMountNeed(cache: cache.id) : order.cacheNeeds[0]
        if !need.writes.isEmpty { try await fetch(need, to: node) }
        let snapshots = snapshots(of: need, at: node)
        let base = snapshots.base(for: need, in: cache.id)
        guard base != nil || need.writes.isEmpty else { throw CacheMountUnavailable("\(node) has no snapshot") }
        let start = snapshots.tips(for: need, in: cache.id, step: cache.use.step).first ?? base
        var files = files(of: start).merging(files(of: base)) { $1 }
        try await work()
        try interpret(order, &files, at: node)
        let now = world.milliseconds
        return state.withLock { state in
            let id = BlobDigest(of: Array("write \(state.files.count)".utf8))
            var snapshot =
                start.map { MountSnapshot(id: id, from: $0, continuing: base, by: cache.use.step) }
                ?? MountSnapshot(id: id, directory: cache.id, generation: 0)
            var host = state.hosts[node] ?? Host()
            snapshot.step = cache.use.step
            snapshot.summary.needed = host.caches[cache.id, default: MountSnapshots()].names(of: need.writes)
            host.caches[cache.id, default: MountSnapshots()][id] = snapshot
            host.usedAt[cache.use] = now
            state.files[id] = files
            state.hosts[node] = host
            return careless.contains(node) ? nil : id
        }
    }

    private func snapshots(of need: CacheMountNeed, at node: String) -> MountSnapshots {
        state.withLock { $0.hosts[node]?.caches[need.cache] } ?? MountSnapshots()
    }

    private func files(of snapshot: MountSnapshot?) -> Files {
        state.withLock { state in snapshot.flatMap { state.files[$0.id] } } ?? [:]
    }

    private func fetch(_ need: CacheMountNeed, to node: String) async throws {
        for holder in need.holders where snapshots(of: need, at: node).base(for: need, in: need.cache) == nil {
            world.require(
                !node.isEmpty && !careless.contains(holder), "a snapshot is to move from '\(holder)' to '\(node)'")
            try await world.clock.sleep(for: .milliseconds(500))
            guard let snapshot = snapshots(of: need, at: holder).base(for: need, in: need.cache) else { continue }
            state.withLock {
                $0.hosts[node, default: Host()].caches[need.cache, default: MountSnapshots()][snapshot.id] = snapshot
            }
            world.say("a cache mount moves from \(holder) to \(node)")
        }
    }

    private func interpret(_ order: ExecRequest, _ files: inout Files, at node: String) throws {
        for command in order.title.text.split(separator: ";").map({ $0.split { $0 == " " || $0 == "@" } }) {
            let (verb, name, version) = (command[0], command[1], command[2])
            guard verb != "write" else {
                files[name] = version
                continue
            }
            let found = files[name] ?? "nothing"
            world.require(found == version, "\(order.title) on '\(node)' reads \(name)@\(found), not @\(version)")
            if files[name] == nil, verb == "read" { throw SimulatedFault(description: "\(name) is missing") }
        }
    }

    // MARK: What happens to nodes

    /// The node's disk is gone.
    func lose(_ node: String) { state.withLock { $0.hosts[node] = nil } }

    /// Removes half of the node's snapshots.
    func evict(at node: String) {
        world.say("\(node) evicts cache mounts")
        let caches = state.withLock { $0.hosts[node]?.caches ?? [:] }
        for (cache, snapshots) in caches.sorted(by: { $0.key < $1.key }) {
            let evicted = snapshots.all.map(\.id).filter { _ in world.chance(50) }
            state.withLock { state in
                state.hosts[node]?.caches[cache]?.remove { evicted.contains($0.id) }
                // As in a store, where a history goes with the cache's last snapshot.
                if state.hosts[node]?.caches[cache]?.all.isEmpty == true {
                    let kept = state.hosts[node]?.usedAt.filter { $0.key.cache != cache }
                    state.hosts[node]?.usedAt = kept ?? [:]
                }
            }
        }
    }
}
