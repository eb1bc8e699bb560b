// Describes how much a cleaning must free.

/// A target limits the size and the age of a store's items, and says which kinds may be deleted to meet those limits.
package struct CleaningTarget: Hashable, Sendable {
    /// Bytes that the items may have together; nil: no bound.
    package var budget: Int64?
    /// The bytes to free whatever the budget is, because the file system is that far below its reserve.
    package var lacking: Int64
    /// Items that were unused for more seconds than this are deleted even if there is disk space. Nil sets no limit.
    package var ageMax: Int64?
    /// Seconds for which whatever was used is left alone.
    package var recentSeconds: Int64
    /// The same for images, which no pin protects between a build and the command that exports its result.
    var recentImageSeconds = Self.recentSeconds
    /// If it is set, only these items and those that are attached to them may be deleted.
    var only: Set<ItemName>?
    /// The kinds of items that may be deleted.
    package var kinds: Set<ItemKind>
    var lackingInodes: Int64 = 0
    /// Old steps and flattened chains go in their turn even if their layers stay, or they would pile up on a busy base.
    var takesAttached = false

    package init(
        budget: Int64? = nil, lacking: Int64 = 0, ageMax: Int64? = nil, recentSeconds: Int64 = Self.recentSeconds,
        kinds: Set<ItemKind> = Self.usual
    ) {
        self.budget = budget
        self.lacking = lacking
        self.ageMax = ageMax
        self.recentSeconds = recentSeconds
        self.kinds = kinds
    }

    /// Seconds: ten minutes.
    package static let recentSeconds: Int64 = 600

    /// The kinds that can be fetched or built again, which excludes images and cache mounts.
    package static let usual: Set<ItemKind> = [.step, .flattened, .memory, .partial, .blob, .layer, .context, .clone]

    /// Returns how many bytes to free from a store that holds `total` bytes.
    func bytesToFree(of total: Int64) -> Int64 { max(lacking, budget.map { total - $0 } ?? 0, 0) }

    /// Whether a store that held `total` bytes has enough space after `freed` was deleted. A budget of nothing also asks
    /// for the items that have no bytes.
    func isMet(total: Int64, freed: DiskUsage) -> Bool {
        budget != 0 && freed.bytes >= bytesToFree(of: total) && freed.inodes >= lackingInodes
    }

    func asksForNothing(total: Int64) -> Bool { isMet(total: total, freed: DiskUsage()) && ageMax == nil }
}
