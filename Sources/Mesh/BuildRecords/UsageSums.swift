// The sums of the counts of several builds.
import MeshProtocol
import Scheduling

package struct UsageSums: Encodable, Sendable {
    package private(set) var builds = 0
    package private(set) var failedBuilds = 0
    /// Builds whose records have no slot time and no bytes. Both sums are nil while no build has them.
    package private(set) var unmeasuredBuilds = 0
    package private(set) var slotMilliseconds: Int64?
    package private(set) var builtBytes: Int64?
    package private(set) var waitMilliseconds: Int64 = 0
    /// Steps. A build has fewer than 2^34, so these sums cannot overflow.
    package private(set) var cached = 0
    package private(set) var built = 0
    /// From 0 to 1; nil without steps.
    package private(set) var hitRate: Double?

    mutating func add(_ build: BuildSummary) {
        let counts = build.counts
        builds += 1
        if build.outcome == .failed { failedBuilds += 1 }
        waitMilliseconds = Self.sum(waitMilliseconds, counts.waitMilliseconds)
        cached += counts.hits
        built += Int(counts.built)
        let steps = cached + built
        if steps > 0 { hitRate = Double(cached) / Double(steps) }
        if counts.hasUsage {
            slotMilliseconds = Self.sum(slotMilliseconds, counts.slotMilliseconds)
            builtBytes = Self.sum(builtBytes, counts.builtBytes)
        } else {
            unmeasuredBuilds += 1
        }
    }

    private static func sum(_ before: Int64?, _ amount: UInt64) -> Int64 {
        (before ?? 0).clampedSum(Int64(clamping: amount))
    }
}
