// Defines the request for a cleaning and the report of its result.

/// A request gives a `StoreCleaner` the limits to meet and the kinds of items that it may delete.
package struct CleaningRequest: Hashable, Sendable {
    /// An eviction is a node's cleaning of its own store. The leases of its process count only as far as `PinScope`
    /// says that they are needed.
    enum Eviction: Hashable {
        /// From a high watermark down to the low one, as if `incoming` bytes were written already.
        case watermarks(incoming: Int64)
        /// All that no running build has used.
        case everything
        /// Also what running builds have used, but only until the high watermark is met.
        case runningBuilds
    }

    /// Bytes that the store may have; nil: no bound.
    package var budget: Int64?
    /// Bytes that stay free on the store's file system.
    package var reserve: Int64
    /// Items that were unused for more seconds than this are always deleted. Nil sets no limit.
    package var ageMax: Int64?
    /// Seconds for which whatever was used is left alone.
    package var recentSeconds: Int64
    package var kinds: Set<ItemKind>
    /// A dry run only reports what would be deleted.
    package var isDryRun: Bool
    /// If it is set, only these items and those that are useless without them may be deleted.
    private(set) var only: Set<ItemName>?
    /// Fills `CleaningReport.items` and `freedNames`.
    private(set) var listsItems = false
    var eviction: Eviction?

    package init(
        budget: Int64? = nil, reserve: Int64 = 0, ageMax: Int64? = nil,
        recentSeconds: Int64 = CleaningTarget.recentSeconds, kinds: Set<ItemKind> = CleaningTarget.usual,
        isDryRun: Bool = false
    ) {
        self.budget = budget
        self.reserve = reserve
        self.ageMax = ageMax
        self.recentSeconds = recentSeconds
        self.kinds = kinds
        self.isDryRun = isDryRun
    }

    /// For the process that evicts from the store: removes those of `names` that no running build uses, and lists the items.
    ///
    /// - Parameter names: nil only finds out which items could go.
    package init(evicting names: Set<ItemName>?, kinds: Set<ItemKind>) {
        self.init(kinds: kinds, isDryRun: names == nil)
        only = names
        listsItems = true
        eviction = .everything
    }

    /// - Parameters:
    ///   - total: bytes of all items.
    ///   - overhead: bytes of the store beside its items, which count against the budget.
    ///   - cached: bytes of the items that could be evicted some day.
    func target(on disk: DiskSpace, total: Int64, overhead: Int64, cached: Int64, inodes: Watermarks) -> CleaningTarget
    {
        var target = CleaningTarget(ageMax: ageMax, recentSeconds: recentSeconds, kinds: kinds)
        target.recentImageSeconds = recentSeconds
        target.only = only
        target.takesAttached = eviction != nil && only == nil
        let bytes = Watermarks.bytes(of: disk, cached: cached, reserve: reserve)
        switch eviction {
        case nil:
            target.budget = budget.map { max(0, $0 - overhead) }
            target.lacking = max(0, reserve - disk.freeBytes)
            target.lackingInodes = reserve > 0 ? disk.inodeReserve - disk.freeInodes : 0
        case .watermarks(let incoming):
            if let budget, total + overhead > budget {
                target.budget = max(0, Watermarks.low(ofBudget: budget) - overhead)
            }
            target.lacking = bytes.excess(free: disk.freeBytes, incoming: incoming)
            target.lackingInodes = disk.mayLackInodes ? inodes.excess(free: disk.freeInodes) : 0
        case .everything:
            target.budget = 0
        case .runningBuilds:
            target.lacking = max(0, bytes.freeAtHigh - disk.freeBytes)
            target.lackingInodes = disk.mayLackInodes ? inodes.freeAtHigh - disk.freeInodes : 0
        }
        return target
    }
}

/// A report says what a cleaning freed, or would free in a dry run, and why the rest stayed.
package struct CleaningReport: Hashable, Sendable {
    package struct Sum: Hashable, Sendable {
        package var count = 0
        package var byteCount: Int64 = 0
    }

    /// What went, or would go.
    package internal(set) var freed: [ItemKind: Sum] = [:]
    /// On request: the items before the cleaning, without those that are attached to others, and the names of all that went.
    package internal(set) var items: [StoredItem]?
    package private(set) var freedNames: Set<ItemName> = []
    /// Bytes that stay, by the reason. An eviction that has met its target gives at most those of roots.
    package internal(set) var kept: [KeepReason: Int64] = [:]
    /// The number of planned items that stayed because they came into use meanwhile.
    package internal(set) var skippedCount = 0
    /// The bytes that should have been freed but could not be.
    package internal(set) var shortfall: Int64 = 0
    /// Bytes of all items before.
    package internal(set) var bytesBefore: Int64 = 0
    /// Bytes of the store that belong to no item, such as the index.
    var overheadBytes: Int64 = 0
    /// Bytes that are free on the file system afterwards.
    package internal(set) var available: Int64 = 0
    /// With fewer free inodes the next eviction is due.
    var freeInodesAtHigh: Int64 = 0
    /// Sentences on what could not be removed.
    package internal(set) var failures: [String] = []

    package var freedBytes: Int64 { freed.values.reduce(0) { $0 + $1.byteCount } }

    /// The bytes of the whole store afterwards.
    package var storeBytes: Int64 { bytesBefore - freedBytes + overheadBytes }

    /// The most failures that a report keeps.
    private static let failuresMax = 16

    mutating func add(_ item: StoredItem) {
        if items != nil { freedNames.insert(item.name) }
        freed[item.name.kind, default: Sum()].count += 1
        freed[item.name.kind, default: Sum()].byteCount += item.byteCount
    }

    mutating func add(failure: any Error) {
        if failures.count < Self.failuresMax { failures.append("\(failure)") }
    }
}
