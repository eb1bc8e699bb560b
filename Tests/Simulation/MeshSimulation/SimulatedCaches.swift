// The cache mounts of all nodes, with files in them. Copies are chosen by the real `CacheMountCopies`.
import Digests
import Stages
import Synchronization

/// A step's text is its program: `read NAME@VERSION` fails without that file, `try NAME@VERSION` goes on without it, and
/// `write NAME@VERSION` replaces it. To read another version than the expected one breaks the rule.
package final class SimulatedCaches: Sendable {
    private struct File {
        var version: Substring
        /// The checkpoint that first saw it.
        let addedIn: Int64
    }

    private struct Host {
        var caches: [BlobDigest: CacheMountCopies] = [:]
        var files: [CacheMountCopies.Place: [Substring: File]] = [:]
        var users: [CacheMountCopies.Place: Int] = [:]
        var usedAt: [CacheMountUse: Int64] = [:]
    }

    private struct State {
        var hosts: [String: Host] = [:]
        /// For IDs of writes and numbers of copies.
        var count = 0
        var misses = 0

        mutating func newID() -> BlobDigest {
            count += 1
            return BlobDigest(of: Array("write \(count)".utf8))
        }
    }

    private let world: SimulatedWorld
    /// Nodes that ignore needs, for a story that is to find that: each step gets the node's only copy.
    private let careless: Set<String>
    private let state = Mutex(State())

    init(_ world: SimulatedWorld, careless: Set<String>) {
        self.world = world
        self.careless = careless
    }

    /// How often a step did not find a file.
    var misses: Int { state.withLock { $0.misses } }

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
        if !has(need, at: node) { try await fetch(need, to: node) }
        if need.keepsSpare { _ = copy(need, from: node, to: node, isSpare: true) }
        var mounted = try mount(need, cache.use, of: order, at: node)
        while mounted == nil {
            try await world.clock.sleep(for: .milliseconds(100))
            let first = state.withLock { Self.candidates(need, $0.hosts[node]).first }
            if first?.log.isReserved(against: need) == true { _ = copy(need, from: node, to: node, isSpare: false) }
            mounted = try mount(need, cache.use, of: order, at: node)
        }
        guard let (place, write) = mounted else { return nil }
        defer { end(write, on: place, at: node) }
        try await work()
        try interpret(order, place, at: node)
        return careless.contains(node) ? nil : write
    }

    private func has(_ need: CacheMountNeed, at node: String) -> Bool {
        need.writes.isEmpty || state.withLock { !Self.candidates(need, $0.hosts[node]).isEmpty }
    }

    private static func candidates(_ need: CacheMountNeed, _ host: Host?, step: BlobDigest? = nil) -> [CacheMountCopies
        .Entry]
    {
        host?.caches[need.cache]?.candidates(for: need, in: need.cache, step: step) ?? []
    }

    private func fetch(_ need: CacheMountNeed, to node: String) async throws {
        for holder in need.holders {
            world.require(
                !node.isEmpty && !careless.contains(holder), "a copy is to move from '\(holder)' to '\(node)'")
            for _ in 0...need.patience / 500 where has(need, at: holder) {
                try await world.clock.sleep(for: .milliseconds(500))
                if copy(need, from: holder, to: node, isSpare: false) {
                    return world.say("a cache mount moves from \(holder) to \(node)")
                }
            }
        }
    }

    /// False unless `source` has an idle copy for the need.
    private func copy(_ need: CacheMountNeed, from source: String, to node: String, isSpare: Bool) -> Bool {
        let now = world.milliseconds
        return state.withLock { state in
            let host = state.hosts[source]
            guard var entry = Self.candidates(need, host).last(where: { host?.users[$0.place] ?? 0 == 0 }) else {
                return false
            }
            if isSpare || entry.log.isReserved(against: need) { entry.log.reservation = nil }
            let (files, place) = (state.newID(), CacheMountCopies.Place(directory: need.cache, number: state.count))
            state.hosts[node, default: Host()].files[place] = host?.files[entry.place]
            state.hosts[node]?.caches[need.cache, default: CacheMountCopies()]
                .noteArrival(of: entry, at: place, files: files, replaced: nil, usedAt: isSpare ? 0 : now)
            return true
        }
    }

    /// Nil while the step must wait.
    private func mount(_ need: CacheMountNeed, _ use: CacheMountUse, of order: ExecRequest, at node: String) throws -> (
        CacheMountCopies.Place, BlobDigest
    )? {
        let now = world.milliseconds
        return try state.withLock { state in
            var host = state.hosts[node] ?? Host()
            host.caches[need.cache]?.endReservations(before: now)
            let (write, found) = (state.newID(), Self.candidates(need, host, step: use.step).first)
            let isStopped = need.onOverwrite == .stop && host.caches[need.cache]?.hasOverwritten(need) == true
            guard found != nil || need.mayStartEmpty && !isStopped else {
                throw CacheMountUnavailable("\(node) has no copy")
            }
            var work = CopyUser.Work()
            work.sources = UInt64(leading: BlobDigest(of: Array(order.title.text.utf8)).rawBytes)
            // Steps that share a copy on trial are the executor's business.
            let user = CopyUser(id: write, job: need.job, work: work, flags: [.writes, .runsAlone], startedAt: now)
            let isTracked = !careless.contains(node)
            if isTracked, let log = found?.log, !log.admits(user) || log.isReserved(against: need) { return nil }
            let place = found?.place ?? CacheMountCopies.Place(directory: need.cache, number: state.count)
            if found == nil {
                host.caches[need.cache, default: CacheMountCopies()].addEmpty(for: need, at: place, head: write)
            }
            host.caches[need.cache]?.noteUse(of: place, need: need, write: write, step: use.step, now: now)
            if isTracked { host.caches[need.cache]?[place]?.log.begin(user, needing: need.writes.map(\.id)) }
            host.users[place, default: 0] += 1
            host.usedAt[use] = now
            state.hosts[node] = host
            return (place, write)
        }
    }

    private func end(_ write: BlobDigest, on place: CacheMountCopies.Place, at node: String) {
        let now = world.milliseconds
        state.withLock { state in
            state.hosts[node]?.users[place]? -= 1
            guard var entry = state.hosts[node]?.caches[place.directory]?[place] else { return }
            entry.log.end(write, hasSucceeded: true, of: &entry.copy, now: now)
            state.hosts[node]?.caches[place.directory]?[place] = entry
        }
    }

    /// Each write is followed by a checkpoint.
    private func write(_ name: Substring, _ version: Substring, to place: CacheMountCopies.Place, at node: String) {
        state.withLock { state in
            guard var entry = state.hosts[node]?.caches[place.directory]?[place] else { return }
            let old = state.hosts[node]?.files[place]?[name]
            let isOverwrite = old?.version != version && !careless.contains(node)
            entry.log.noteCheckpoint(oldestOverwritten: isOverwrite ? old?.addedIn : nil, newest: nil, of: &entry.copy)
            state.hosts[node]?.files[place, default: [:]][name] = File(
                version: version, addedIn: old?.addedIn ?? entry.log.checkpoint)
            state.hosts[node]?.caches[place.directory]?[place] = entry
        }
    }

    private func interpret(_ order: ExecRequest, _ place: CacheMountCopies.Place, at node: String) throws {
        for command in order.title.text.split(separator: ";").map({ $0.split { $0 == " " || $0 == "@" } }) {
            let (verb, name, version) = (command[0], command[1], command[2])
            guard verb != "write" else {
                write(name, version, to: place, at: node)
                continue
            }
            guard let found = state.withLock({ $0.hosts[node]?.files[place]?[name]?.version }) else {
                state.withLock { $0.misses += 1 }
                world.say("\(order.title) misses \(name)")
                if verb == "read" { throw SimulatedFault(description: "\(name) is missing") }
                continue
            }
            world.require(found == version, "\(order.title) on '\(node)' reads \(name)@\(found), not @\(version)")
        }
    }

    // MARK: What happens to nodes

    /// The node's disk is gone.
    func lose(_ node: String) { state.withLock { $0.hosts[node] = nil } }

    /// Removes half of the node's idle copies.
    func evict(at node: String) {
        world.say("\(node) evicts cache mounts")
        let places = state.withLock { $0.hosts[node]?.caches.values.flatMap { $0.entries.map(\.place) } ?? [] }
        for place in places.sorted(by: { $0.number < $1.number }) where world.chance(50) {
            state.withLock { state in
                guard state.hosts[node]?.users[place] ?? 0 == 0 else { return }
                state.hosts[node]?.caches[place.directory]?[place] = nil
                state.hosts[node]?.files[place] = nil
                // As in a store, where a history goes with the cache's last copy.
                if state.hosts[node]?.caches[place.directory]?.entries.isEmpty == true {
                    let kept = state.hosts[node]?.usedAt.filter { $0.key.cache != place.directory }
                    state.hosts[node]?.usedAt = kept ?? [:]
                }
            }
        }
    }
}
