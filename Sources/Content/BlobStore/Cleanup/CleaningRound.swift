// Measures a store, and deletes from it what one plan chooses.
import Digests
import SystemPackage

/// A round that has nothing to free reads only the events and the totals of the index. The caller holds the store's
/// cleaning lock.
struct CleaningRound {
    /// The least number of groups in a batch, which is deleted under the lock of the pins and takes milliseconds.
    private static let batchCountMin = 256

    private let request: CleaningRequest
    private let store: Store
    private let isFirst: Bool
    private let owners: [any StoreClaims]
    private let items: IndexedItems
    private let update: IndexUpdate
    private var remover: ItemRemover
    private var rules: KeepRules
    private var lossMark: Int64?

    init(
        _ request: CleaningRequest, of store: Store, now: Int64, isFirst: Bool, _ owners: [any StoreClaims],
        _ layersOfStep: @escaping @Sendable ([UInt8]) -> [BlobDigest]?
    ) throws {
        self.request = request
        self.store = store
        self.isFirst = isFirst
        self.owners = owners
        items = try IndexedItems(store.index)
        update = IndexUpdate(
            items: items, events: store.events, probe: ItemProbe(store: store, layersOfStep: layersOfStep))
        remover = ItemRemover(store: store)
        rules = KeepRules(target: CleaningTarget(), now: now)
    }

    /// Runs on a disk that is too full for the index, and so writes to it only at the end. Other processes cannot write to
    /// the index meanwhile.
    mutating func runOnFullDisk(_ report: inout CleaningReport, _ checkpoint: () throws -> Void) throws {
        let items = items
        var isDone = false
        do {
            try items.holdingWriteLock {
                try run(&report, checkpoint) {}
                isDone = true
            }
        } catch let error as StoreError where error.isDiskFull && isDone {
            // The disk is still too full, and the next scan corrects the index.
        }
    }

    /// - Parameter onMeasured: is called when a dry run has finished writing to the index.
    mutating func run(_ report: inout CleaningReport, _ checkpoint: () throws -> Void, onMeasured: () -> Void) throws {
        let scan = StoreScan(store: store, items: items)
        // Taking the lock creates its file, whose time is the mark.
        try store.pins.waitForCleaners()
        lossMark = LossMark(in: store.root).value
        try scan.run(wanted: isFirst && request.eviction == nil, lossMark: lossMark, now: rules.now, checkpoint)
        rules.lastTurn = try measure(checkpoint)
        report.overheadBytes = try scan.overheadBytes(stepBytes: items.totals()[.step]?.bytes ?? 0)
        // Without its roots a store has its highest watermarks, so this target asks for at least as much as the real one.
        var totals = try setTarget(rooted: 0, &report)
        let isIdle = request.eviction != nil && !request.listsItems && rules.target.asksForNothing(total: totals.bytes)
        var rooted: [KeepReason: [StoredItem]] = [:]
        if !isIdle {
            rooted[.root] = try readClaimsAndPins(checkpoint)
            var rest: [ItemKind: Int64] = [:]
            let bytes = request.eviction == nil ? [:] : try KeepRules.attribute(rooted, in: items, rest: &rest)
            report.kept = bytes
            totals = try setTarget(rooted: bytes[.root] ?? 0, &report)
        }
        // Each eviction asks for these, which also forgets the builds that have ended.
        if request.eviction != nil, request.eviction != .runningBuilds {
            for name in store.pins.owned.ofRunningBuilds() { rules.kept[name] = .pinned }
        }
        if isFirst { report.bytesBefore = totals.bytes + report.freedBytes }
        onMeasured()
        if request.listsItems, report.items == nil { report.items = try list() }
        if request.isDryRun {
            var plan = try CleaningPlan(DryRunGraph(items), total: totals.bytes, rules)
            while let group = try plan.next() {
                for item in group {
                    try plan.noteDeleted(item)
                    report.add(item)
                }
            }
            report.shortfall = plan.shortfall
        } else {
            try delete(total: totals.bytes, &report, checkpoint)
        }
        if request.eviction == nil || !request.listsItems && report.shortfall > 0 { try explain(&report) }
    }

    /// Returns the turn of the last event.
    @discardableResult
    private func measure(_ checkpoint: () throws -> Void) throws -> Int64 {
        let turn = try update.updateNeeds(checkpoint)
        try update.updateSizes(checkpoint)
        return turn
    }

    /// Returns the totals of all items.
    private mutating func setTarget(rooted: Int64, _ report: inout CleaningReport) throws -> DiskUsage {
        let total = try items.totals().values.reduce(DiskUsage(), +)
        let disk = try Disk.space(store.root)
        let inodes = Watermarks.inodes(of: disk, cached: total.inodes)
        report.freeInodesAtHigh = inodes.freeAtHigh
        rules.target = request.target(
            on: disk, total: total.bytes, overhead: report.overheadBytes, cached: total.bytes - rooted, inodes: inodes)
        if try PinnedItems.areComplete(in: store.root, without: request.eviction == nil ? store.work : nil) {
            rules.target.recentSeconds = 0
        }
        return total
    }

    /// Writes the claims to the index, and returns those that stay.
    private mutating func readClaimsAndPins(_ checkpoint: () throws -> Void) throws -> [StoredItem] {
        // Pins are read before the claims as well as after: a build that ends meanwhile has claimed what it had pinned.
        var pinned = try withPins { $0 }
        var claims: [StoreClaim] = []
        for owner in owners {
            let owned = try owner.claims()
            for claim in owned { remover.owners[claim.item.name] = owner }
            claims += owned
        }
        let roots = claims.filter { $0.standing == .root || $0.standing == .image && !request.kinds.contains(.image) }
        // What a root names stays even if the index is wrong about it.
        for root in roots { for name in [root.item.name] + root.item.needs { rules.kept[name] = .root } }
        try update.replaceClaims(by: claims.map(\.item))
        pinned.formUnion(try withPins { $0 })
        for name in pinned { rules.kept[name] = .pinned }
        try update.include(pinned: pinned)
        try measure(checkpoint)
        return try roots.compactMap { try items.find($0.item.name) }
    }

    /// No process can add a pin while `body` runs.
    private func withPins<Value>(_ body: (Set<ItemName>) throws -> Value) throws -> Value {
        let gate = try FileLock.wait(Pins.gatePath(store.root)) {}
        defer { withExtendedLifetime(gate) {} }
        let own = request.eviction == nil ? nil : store.work
        return try body(PinnedItems.all(in: store.root, now: rules.now, withoutLeasesOf: own))
    }

    private func delete(total: Int64, _ report: inout CleaningReport, _ checkpoint: () throws -> Void) throws {
        var plan = try CleaningPlan(items, total: total, rules)
        var hasMore = try !rules.target.asksForNothing(total: total) || !items.orphans().isEmpty
        while hasMore {
            try checkpoint()
            // Most events are applied here, where no process waits for the lock of the pins.
            try update.updateNeeds {}
            var deleted: [ItemName] = []
            try withPins { pinned in
                guard LossMark(in: store.root).value == lossMark else { throw StoreIndex.SessionEnded() }
                let late = pinned.filter { plan.rules.kept[$0] != .pinned && !plan.rules.latePins.contains($0) }
                plan.rules.latePins.formUnion(late)
                try items.holdingWriteLock {
                    try update.include(pinned: late)
                    try update.updateNeeds {}
                    // Each batch reads all pins, so many pins make for larger batches.
                    for _ in 0..<max(Self.batchCountMin, pinned.count / 16) {
                        guard let group = try plan.next() else {
                            hasMore = false
                            break
                        }
                        deleted += try delete(group, by: &plan, &report, checkpoint)
                    }
                }
            }
            store.pins.forgetLeases(deleted)
            try remover.emptyTrash(checkpoint)
        }
        report.skippedCount += plan.skippedCount
        report.shortfall = plan.shortfall
    }

    /// A group lists dependents first, so its remaining items must stay if one does.
    private func delete(
        _ group: [StoredItem], by plan: inout CleaningPlan<IndexedItems>, _ report: inout CleaningReport,
        _ checkpoint: () throws -> Void
    ) throws -> [ItemName] {
        var deleted: [ItemName] = []
        for item in group {
            try checkpoint()
            try items.requireUnneeded(item)
            let outcome: ItemRemover.Outcome
            do { outcome = try remover.remove(item) } catch let error as StoreError {
                report.add(failure: error)
                break
            }
            guard outcome != .locked else { break }
            try plan.noteDeleted(item, wasStored: outcome == .removed)
            if outcome == .removed { report.add(item) }
            if StoreWatch.mayReport(item) { store.events.note(.evicted, [item.name]) }
            deleted.append(item.name)
        }
        return deleted
    }

    /// Says why the remaining bytes stay, which reads all items.
    private func explain(_ report: inout CleaningReport) throws {
        var kept: [KeepReason: [StoredItem]] = [:]
        try items.forEach { item in if let reason = rules.reason(for: item) { kept[reason, default: []].append(item) } }
        var rest = try items.totals().mapValues(\.bytes)
        if request.isDryRun { for (kind, sum) in report.freed { rest[kind, default: 0] -= sum.byteCount } }
        report.kept = try KeepRules.attribute(kept, in: items, rest: &rest)
        for (kind, bytes) in rest where bytes > 0 {
            report.kept[kind.isAttached ? .small : .unneeded, default: 0] += bytes
        }
    }

    /// Returns the items that are not attached, with their needs. A use of a layer counts as one of what it needs.
    private func list() throws -> [StoredItem] {
        var all: [StoredItem] = []
        var uses: [ItemName: Int64] = [:]
        try items.forEach { item in
            guard !item.name.kind.isAttached else { return }
            var item = item
            item.needs = try items.needs(of: item).map(\.name)
            if item.name.kind == .layer { for name in item.needs { uses[name] = max(uses[name] ?? 0, item.lastUse) } }
            all.append(item)
        }
        for index in all.indices { all[index].lastUse = max(all[index].lastUse, uses[all[index].name] ?? 0) }
        return all
    }
}
