// Frees disk space in a store that other processes use at the same time.
package import Digests
import Layers
import Linux
import SystemPackage

/// Only one cleaner deletes from a store at a time, and it never deletes a pinned item. The store is consistent
/// wherever a cleaning is interrupted.
package struct StoreCleaner: Sendable {
    let store: Store
    private let owners: [any StoreClaims]
    private let layersOfStep: @Sendable ([UInt8]) -> [BlobDigest]?
    private var places: StorePlaces { StorePlaces(root: store.root) }

    /// The most rounds of one cleaning. Layers are sized by their tars, so a round may free less disk space than
    /// planned.
    private static let roundsMax = 4
    /// The most attempts to take the cleaning lock, 5 ms apart.
    private static let lockTriesMax = 40
    /// The least size of a batch of groups, which is deleted under the lock of the pins. It takes milliseconds.
    private static let groupsAtOnce = 64
    /// Each batch reads all pins, so a large plan has larger batches.
    private static let batchesMax = 32

    /// - Parameters:
    ///   - owners: all who keep something in the store.
    ///   - layersOfStep: the layers that a step's record names; nil when it is of no use.
    package init(
        _ store: Store, owners: [any StoreClaims], layersOfStep: @escaping @Sendable ([UInt8]) -> [BlobDigest]?
    ) {
        self.store = store
        self.owners = owners
        self.layersOfStep = layersOfStep
    }

    /// Frees what `request` asks for, or returns nil while another process cleans the store. `checkpoint` may throw
    /// between any two steps. The store stays consistent, and the next cleaning empties what is left in the trash.
    package func clean(
        _ request: CleaningRequest, checkpoint: () throws -> Void = {}
    ) throws -> CleaningReport? {
        try clean(request, now: UnixTime.seconds, checkpoint)
    }

    func clean(_ request: CleaningRequest, now: Int64, _ checkpoint: () throws -> Void) throws -> CleaningReport? {
        // A server's callers may ask for lists at any rate, which must not keep eviction waiting.
        let onlyLists = request.isDryRun && request.listsItems
        let lock = onlyLists ? nil : try lock()
        guard onlyLists || lock != nil else { return nil }
        defer { withExtendedLifetime(lock) {} }
        store.freeSpace.sample()
        // This write may fail on a full disk, which must not stop the cleaning.
        try? store.pins.settle()
        if !request.isDryRun { try emptyTrash(checkpoint) }
        var report = CleaningReport()
        var busy: Set<ItemName> = []
        for round in 0..<Self.roundsMax {
            let (plan, owned, spared) = try plan(request, keeping: busy, now, &report)
            if round == 0 { report.bytesBefore = plan.total }
            report.kept = plan.kept
            report.shortfall = plan.shortfall
            guard !request.isDryRun else {
                for item in plan.groups.flatMap(\.items) { report.add(item) }
                break
            }
            let before = report.freedBytes
            // Only its lock says that a cache mount or a download is in use: others have to go in its place.
            let locked = try take(plan.groups, owned, spared, request, now, &report, checkpoint)
            busy.formUnion(locked)
            let isEnough = try Disk.availableBytes(store.root) >= request.reserve
            if locked.isEmpty, isEnough || report.freedBytes == before { break }
        }
        if !request.isDryRun, report.freed[.cache] != nil {
            store.cacheHistories.removeOrphans()
            store.cacheFolder.removeOrphans()
        }
        report.available = try Disk.availableBytes(store.root)
        return report
    }

    private struct IsBusy: Error {}

    /// Returns nil if another process holds the lock. It retries, because a process that is being spawned briefly holds
    /// all locks of its parent.
    private func lock() throws -> FileLock? {
        var tries = 0
        do {
            return try FileLock.wait(places.cleaningLock) {
                tries += 1
                if tries == Self.lockTriesMax { throw IsBusy() }
            }
        } catch is IsBusy { return nil }
    }

    /// Maps each claim to the owner that can remove it.
    private typealias Owned = [ItemName: any StoreClaims]

    private func plan(
        _ request: CleaningRequest, keeping busy: Set<ItemName>, _ now: Int64, _ report: inout CleaningReport
    ) throws -> (CleaningPlan, Owned, SparedItems) {
        var kept: [ItemName: KeepReason] = [:]
        var owned: Owned = [:]
        // Pins are read before the claims as well as after: a build that ends meanwhile has claimed what it had pinned.
        for item in try pinned(request, now) { kept[item] = .pinned }
        // Claims are listed before the inventory, which then has every claimed item: an item exists before it is
        // claimed.
        var claimed: [StoredItem] = []
        for owner in owners {
            for claim in try owner.claims() {
                claimed.append(claim.item)
                owned[claim.item.name] = owner
                if Self.stays(claim, request) { kept[claim.item.name] = .root }
            }
        }
        let countsInodes = try Disk.space(store.root).mayLackInodes
        let inventory = StoreInventory(
            store: store, layersOfStep: layersOfStep, kinds: request.kinds, countsInodes: countsInodes,
            layersNeedBlobs: request.eviction != nil)
        let items = try inventory.items() + claimed
        let main = items.lazy.filter { !$0.name.kind.isAttached }
        if request.listsItems, report.items == nil { report.items = CleaningPlan.withUsesOfDependents(Array(main)) }
        if let only = request.only {
            for item in main where !only.contains(item.name) && kept[item.name] == nil { kept[item.name] = .unasked }
        }
        let roots = kept.filter { $0.value == .root }
        for item in try pinned(request, now).union(busy) { kept[item] = .pinned }
        if request.eviction != nil, request.eviction != .runningBuilds {
            for item in store.pins.owned.ofRunningBuilds() { kept[item] = .pinned }
        }
        var disk = try Disk.space(store.root)
        let inodes = Watermarks.inodes(
            of: disk, cached: countsInodes ? items.reduce(0) { $0 + $1.inodeCount } : disk.totalInodes - disk.freeInodes
        )
        report.freeInodesAtHigh = inodes.freeAtHigh
        // Inodes may have become scarce during the inventory, whose counts are then too low to plan with.
        if !countsInodes { disk.totalInodes = 0 }
        let total = items.reduce(0) { $0 + $1.byteCount }
        let rooted =
            roots.isEmpty || request.eviction == nil
            ? 0 : CleaningPlan(of: items, keeping: roots, target: CleaningTarget(), now: now).kept[.root, default: 0]
        var target = request.target(on: disk, total: total, cached: total - rooted, inodes: inodes)
        if try PinnedItems.areComplete(in: store.root, without: request.eviction == nil ? store.work : nil) {
            target.recentSeconds = 0
        }
        let spared = SparedItems(in: store, planned: items.map(\.name).filter { $0.kind == .context })
        return (CleaningPlan(of: items, keeping: kept, target: target, now: now), owned, spared)
    }

    private static func stays(_ claim: StoreClaim, _ request: CleaningRequest) -> Bool {
        switch claim.standing {
        case .memory: false
        case .image: !request.kinds.contains(.image)
        case .root: true
        }
    }

    private func pinned(_ request: CleaningRequest, _ now: Int64) throws -> Set<ItemName> {
        try withPins(request, now) { $0 }
    }

    /// No process can add a pin while `body` runs.
    private func withPins<Value>(
        _ request: CleaningRequest, _ now: Int64, _ body: (Set<ItemName>) throws -> Value
    ) throws -> Value {
        let gate = try FileLock.wait(Pins.gatePath(store.root)) {}
        defer { withExtendedLifetime(gate) {} }
        let own = request.eviction == nil ? nil : store.work
        return try body(PinnedItems.all(in: store.root, now: now, withoutLeasesOf: own))
    }

    /// Gives the items that stay because they are locked.
    private func take(
        _ groups: [CleaningPlan.Group], _ owned: Owned, _ spared: SparedItems, _ request: CleaningRequest, _ now: Int64,
        _ report: inout CleaningReport, _ checkpoint: () throws -> Void
    ) throws -> [ItemName] {
        var rest = groups[...]
        var locked = [ItemName]()
        var spared = spared
        let count = max(Self.groupsAtOnce, groups.count / Self.batchesMax)
        while !rest.isEmpty {
            try checkpoint()
            let batch = try withPins(request, now) {
                spared.update(pinned: $0)
                return try moveAway(rest.prefix(count), owned, &spared, &report, checkpoint)
            }
            store.pins.forgetLeases(batch.moved)
            spared.noteDeleted(batch.moved)
            locked += batch.locked
            rest = rest.dropFirst(count)
            try emptyTrash(checkpoint)
        }
        return locked
    }

    private func moveAway(
        _ groups: ArraySlice<CleaningPlan.Group>, _ owned: Owned, _ spared: inout SparedItems,
        _ report: inout CleaningReport, _ checkpoint: () throws -> Void
    ) throws -> (moved: [ItemName], locked: [ItemName]) {
        var moved = [ItemName]()
        var locked = [ItemName]()
        for group in groups {
            guard !group.items.contains(where: { spared.contains($0.name) || isUsedSince($0, owned[$0.name]) }) else {
                spared.add(needsOf: group.items)
                report.skippedCount += group.items.count
                continue
            }
            do {
                for item in group.items {
                    try checkpoint()
                    // A group lists dependents first, so the remaining items must stay if this one does.
                    guard try moveAway(item, owned[item.name]) else {
                        locked.append(item.name)
                        break
                    }
                    report.add(item)
                    moved.append(item.name)
                }
            } catch let error as StoreError {
                report.add(failure: error)
                spared.add(needsOf: group.items)
            }
        }
        return (moved, locked)
    }

    private func isUsedSince(_ item: StoredItem, _ owner: (any StoreClaims)?) -> Bool {
        if let owner { return owner.isUsedSince(item) }
        guard let marker = places.marker(of: item.name), let used = Disk.modified(marker) else { return false }
        return used > item.lastUse
    }

    /// False when it is in use.
    private func moveAway(_ item: StoredItem, _ owner: (any StoreClaims)?) throws -> Bool {
        switch item.name.kind {
        case .memory, .image:
            try owner?.remove(item.name)
            return true
        case .partial, .cache:
            guard let path = places.path(of: item.name) else { return false }
            guard let lock = try FileLock.take(PartialBlob.lockPath(path)) else { return false }
            defer { withExtendedLifetime(lock) {} }
            try throwAway(path)
            lock.removeFile()
            return true
        case .step, .flattened, .blob, .layer, .context, .clone:
            guard let path = places.path(of: item.name) else { return false }
            try throwAway(path)
            return true
        }
    }

    /// One rename, so that no reader sees half of the item. Open files stay readable.
    private func throwAway(_ path: FilePath) throws {
        do {
            try Disk.rename(path, to: places.trash.appending(Random.name()))
        } catch StoreError.system(_, _, .noSuchFileOrDirectory) { return }
    }

    private func emptyTrash(_ checkpoint: () throws -> Void) throws {
        for name in try Directory(places.trash).names() {
            try checkpoint()
            // Running steps must see that the disk was full before this deletion hides it.
            store.freeSpace.sample()
            try TreeRemoval.remove(places.trash.appending(String(decoding: name, as: UTF8.self)))
        }
    }
}
