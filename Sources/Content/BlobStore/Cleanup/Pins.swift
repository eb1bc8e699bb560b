// Protects the items that this process relies on from the cleaners of all processes.
package import Digests
import Linux
import Synchronization
import SystemPackage

/// Pins are lines in a file of the process's work area. They are written under a shared lock, and a cleaner reads them
/// and deletes under the exclusive one. So an item that exists after it was pinned stays. They are not in the index,
/// because they must outlive its loss, and must end without a write to a full disk.
package final class Pins: Sendable {
    private struct State {
        /// Chains of stages ask for the same layers again and again: these are looked up by their digests.
        var layers = PinTable<BlobDigest>()
        var others = PinTable<ItemName>()
        var lineCount = 0
        /// Unix seconds at which ended leases were last dropped.
        var expiredAt: Int64 = 0

        var count: Int { layers.count + others.count }
    }

    private let root: FilePath
    private let work: WorkArea
    private let events: EventLog
    private let state = Mutex(State())
    let owned = OwnedLeases()

    /// The length of a lease. It outlasts the time that work waits in a coordinator's queue, and is short enough for a
    /// node that runs for months. Items in use are held instead.
    package static let leaseSeconds: Int64 = 2 * 60 * 60
    /// Above this many lines, the file may be rewritten without its obsolete ones.
    private static let linesMax = 4_096
    /// Seconds between two looks for leases that have ended.
    private static let expiryInterval: Int64 = 60
    static let fileName = "pins"
    /// The file of `declareComplete`.
    static let completeName = "pins-complete"
    /// Bytes of one process's file that are read.
    static let fileBytesMax = 256 << 20

    init(root: FilePath, work: WorkArea, events: EventLog) {
        self.root = root
        self.work = work
        self.events = events
    }

    /// The lock of all pins of a store.
    static func gatePath(_ root: FilePath) -> FilePath { root.appending("run").appending(".pins") }

    /// Leases and holds in memory.
    var count: Int { state.withLock { $0.count } }

    private var path: FilePath { work.path.appending(Self.fileName) }

    // MARK: Leases

    /// Keeps the layers for at least half of `leaseSeconds`, and counts as a use. Check that they exist after this
    /// call, not before. A layer that was leased recently costs only a lookup.
    package func leaseLayers(_ diffIDs: [BlobDigest]) throws {
        guard try holdInScope(diffIDs, []) else { return }
        try lease(diffIDs, \.layers, ItemName.layer, now: UnixTime.seconds)
    }

    package func leaseBlobs(_ digests: [BlobDigest]) throws { try lease(digests.map(ItemName.blob)) }

    package func lease(_ items: [ItemName]) throws {
        guard try holdInScope([], items) else { return }
        try lease(items, now: UnixTime.seconds)
    }

    func lease(_ items: [ItemName], now: Int64) throws { try lease(items, \.others, { $0 }, now: now) }

    private func lease<Key>(
        _ keys: [Key], _ table: WritableKeyPath<State, PinTable<Key>>, _ name: (Key) -> ItemName, now: Int64
    ) throws {
        let leased: [ItemName] = try state.withLock { state in
            let new = state[keyPath: table].unleased(keys, until: now + Self.leaseSeconds / 2)
            guard !new.isEmpty else { return [] }
            let end = now + Self.leaseSeconds
            let names = new.map(name)
            try write(names.map { PinLine.lease($0, until: end) }, &state)
            state[keyPath: table].lease(new, until: end)
            try shorten(&state, now)
            return names
        }
        events.note(.used, leased)
    }

    /// Forgets the leases of evicted items, so that the table does not outgrow the store.
    func forgetLeases(_ items: [ItemName]) {
        state.withLock { state in
            state.layers.forgetLeases(items.filter { $0.kind == .layer }.compactMap { BlobDigest(hex: $0.text) })
            state.others.forgetLeases(items)
        }
    }

    // MARK: Scopes

    /// What `body` leases is held until it returns, and is evicted last while `owner` runs. A node's own eviction ignores
    /// leases that were taken outside a scope.
    package func withScope<Value>(for owner: LeaseOwner?, _ body: () async throws -> Value) async rethrows -> Value {
        let scope = PinScope(owner: owner)
        defer { scope.end() }
        return try await PinScope.$current.withValue(scope) { try await body() }
    }

    /// What `body` leases is held until it returns, and can then be deleted at once, by any process.
    package func withBuildScope<Value>(_ body: () async throws -> Value) async rethrows -> Value {
        let scope = PinScope(owner: nil, isWholeBuild: true)
        defer {
            events.note(.used, scope.names)
            flushEvents()
            scope.end()
            try? settle()
        }
        return try await PinScope.$current.withValue(scope) { try await body() }
    }

    /// Call this before pins end: a cleaner that no longer finds them must find the uses, or know that it lacks some.
    func flushEvents() {
        if (try? events.flush()) == nil { LossMark(in: root).renew() }
    }

    /// Tells cleaners that this process uses the store only inside `withBuildScope`.
    package func declareComplete() throws { try Disk.write([], to: work.path.appending(Self.completeName)) }

    /// The items count as used by the build of the current scope, if there is one. A node does not tell other processes.
    package func noteUse(layers: [BlobDigest] = [], _ others: [ItemName]) {
        if let scope = PinScope.current, scope.isWholeBuild { try? scope.hold(layers, others, in: self) }
        guard let owner = PinScope.current?.owner else { return }
        events.note(.used, owned.add(layers, others, to: owner))
    }

    /// Gives whether the items need a lease as well.
    private func holdInScope(_ layers: [BlobDigest], _ others: [ItemName]) throws -> Bool {
        try PinScope.current?.hold(layers, others, in: self)
        guard PinScope.current?.isWholeBuild != true else { return false }
        noteUse(layers: layers, others)
        return true
    }

    // MARK: Holds

    /// Keeps the items while the result lives. Unlike a lease, a hold does not count as a use.
    package func hold(layers: [BlobDigest] = [], _ others: [ItemName] = [], settlingOnRelease settles: Bool = false)
        throws -> PinHold
    {
        try state.withLock { state in
            let new = state.layers.unheld(layers).map(ItemName.layer) + state.others.unheld(others)
            try write(new.sorted().map(PinLine.hold), &state)
            state.layers.hold(layers)
            state.others.hold(others)
        }
        return PinHold(layers, others, self, settles)
    }

    /// Unless it `settles`, other processes are told later: the next stage of a chain holds the same layers again.
    fileprivate func release(_ layers: [BlobDigest], _ others: [ItemName], settles: Bool) {
        state.withLock { state in
            state.layers.release(layers)
            state.others.release(others)
            guard settles || state.lineCount > max(Self.linesMax, 2 * state.count) else { return }
            try? settle(&state)
        }
    }

    /// Writes released holds to the file at once. If that fails, their items stay pinned until the process ends.
    package func settle() throws { try state.withLock { try settle(&$0) } }

    private func settle(_ state: inout State) throws {
        let ended = state.layers.lingering.map(ItemName.layer) + state.others.lingering
        state.layers.dropLingering()
        state.others.dropLingering()
        do {
            try write(ended.sorted().map(PinLine.drop), &state)
        } catch let error as StoreError where error.isDiskFull {
            // Rewriting needs no free space. Without it, the holds that filled the disk would keep it full.
            try rewrite(&state)
        }
        try shorten(&state, UnixTime.seconds)
    }

    /// Returns once the deletions that a cleaner has begun are over.
    func waitForCleaners() throws { _ = try FileLock.wait(Self.gatePath(root), .shared) {} }

    // MARK: The file

    private func write(_ lines: [PinLine], _ state: inout State) throws {
        guard !lines.isEmpty else { return }
        let gate = try FileLock.wait(Self.gatePath(root), .shared) {}
        defer { withExtendedLifetime(gate) {} }
        try Disk.append(Array(lines.map(\.text).joined().utf8), to: path)
        state.lineCount += lines.count
    }

    private func shorten(_ state: inout State, _ now: Int64) throws {
        // Leases expire on a timer, because the line count below never triggers while every lease is of a new item.
        if abs(now - state.expiredAt) >= Self.expiryInterval {
            state.layers.forgetLeases(endedAt: now)
            state.others.forgetLeases(endedAt: now)
            state.expiredAt = now
        }
        guard state.lineCount > Self.linesMax, state.lineCount > 2 * state.count else { return }
        try rewrite(&state)
    }

    private func rewrite(_ state: inout State) throws {
        let leases =
            state.layers.leases.map { PinLine.lease(.layer($0), until: $1) }
            + state.others.leases.map { PinLine.lease($0, until: $1) }
        let holds = state.layers.holds.keys.map { PinLine.hold(.layer($0)) } + state.others.holds.keys.map(PinLine.hold)
        let lines = leases + holds
        let temporary = work.temporaryPath(Self.fileName)
        let gate = try FileLock.wait(Self.gatePath(root), .shared) {}
        defer { withExtendedLifetime(gate) {} }
        let bytes = Array(lines.map(\.text).joined().utf8)
        do { try Disk.replace(path, with: bytes, draft: temporary) } catch {
            guard error.isDiskFull else { throw error }
            try Disk.overwrite(path, with: bytes)
        }
        state.lineCount = lines.count
    }
}

/// A hold keeps its items in the store for as long as it lives.
package final class PinHold: Sendable {
    private let layers: [BlobDigest]
    private let others: [ItemName]
    private let pins: Pins
    private let settles: Bool

    fileprivate init(_ layers: [BlobDigest], _ others: [ItemName], _ pins: Pins, _ settles: Bool) {
        self.settles = settles
        self.layers = layers
        self.others = others
        self.pins = pins
    }

    deinit { pins.release(layers, others, settles: settles) }
}

extension ItemName {
    package static func layer(_ diffID: BlobDigest) -> ItemName { ItemName(.layer, diffID.hex) }
    package static func blob(_ digest: BlobDigest) -> ItemName { ItemName(.blob, digest.hex) }
}
