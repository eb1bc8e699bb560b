// Decides when a node or a server evicts, and whether its disk counts as full.

/// The schedule decides from samples of the disk and the outcomes of earlier runs, and does no I/O itself. Times are
/// measured from any fixed moment.
struct EvictionSchedule: Sendable {
    struct Outcome: Sendable {
        /// The disk space after the run.
        var disk: DiskSpace
        var hasFreed = false
        /// With fewer free bytes, or inodes, a high watermark is reached.
        var freeBytesAtHigh: Int64 = 0
        var freeInodesAtHigh: Int64 = 0
        /// The bytes by which the store was below its budget; nil without one, and if the run failed.
        var budgetLeft: Int64?
        /// The reserve may come back when running steps and builds end.
        var mayRecover = false

        func isExceeded(by disk: DiskSpace) -> Bool {
            disk.freeBytes < freeBytesAtHigh || disk.freeInodes < freeInodesAtHigh
        }
    }

    /// The interval between routine runs. They are needed because free space does not show every change of the store.
    static let idleInterval = Duration.seconds(60)
    /// Routine runs take at most 1/`idleFactor` of the time.
    private static let idleFactor = 100
    /// No step writes so much between two samples, and temporary files seldom hide as much of the store's growth.
    private static let farBytes: Int64 = 4 << 30
    /// The time between two samples near a watermark, and the least between two runs.
    static let shortInterval = Duration.milliseconds(100)
    /// How long steps wait for space that is in use.
    static let recoveryTimeout = Duration.seconds(30)
    /// A run may read all items. One that freed nothing is followed by a pause of ten times its length.
    private static let backoffFactor = 10
    private static let backoffRange = Duration.seconds(1)...Duration.seconds(10)

    let reserve: Int64
    private(set) var last: Outcome?
    private var endedAt = Duration.zero
    private var backoff = Duration.zero
    private var lastLength = Duration.zero
    /// Free space no longer tells the store's size, as when temporary files have gone. The next run measures it.
    private var isSizeStale = false
    /// Since when every run has ended below the reserve.
    private var shortSince: Duration?

    init(reserve: Int64) { self.reserve = reserve }

    /// The last run ended below the reserve, and found nothing to evict.
    var isStalled: Bool { shortSince != nil && last?.hasFreed == false }

    /// Takes every sample of the disk, so that a new shortage is not judged by the runs of an earlier one.
    mutating func observe(_ disk: DiskSpace) { if disk.has(reserve) { shortSince = nil } }

    /// Temporary files may have gone. Far below the budget, the size that free space gives is still good enough.
    mutating func noteRelease(_ disk: DiskSpace) {
        guard let last, let left = last.budgetLeft else {
            isSizeStale = true
            return
        }
        if left - max(last.disk.freeBytes - disk.freeBytes, 0) <= Self.farBytes { isSizeStale = true }
    }

    mutating func start() { isSizeStale = false }

    func isDue(_ disk: DiskSpace, now: Duration) -> Bool {
        guard let last, now - endedAt < max(Self.idleInterval, lastLength * Self.idleFactor) else { return true }
        if !disk.has(reserve), shortSince == nil { return true }
        if isSizeStale, now - endedAt >= max(lastLength * Self.backoffFactor, Self.backoffRange.lowerBound) {
            return true
        }
        return (last.isExceeded(by: disk) || !disk.has(reserve)) && now - endedAt >= backoff
    }

    /// Far from a watermark the disk is sampled less often.
    func sampleInterval(_ disk: DiskSpace) -> Duration {
        guard let last, disk.freeBytes - max(last.freeBytesAtHigh, reserve) > Self.farBytes,
            last.freeInodesAtHigh == 0 || disk.freeInodes - last.freeInodesAtHigh > 500_000
        else { return Self.shortInterval }
        return .seconds(1)
    }

    mutating func finish(_ outcome: Outcome, startedAt: Duration, now: Duration) {
        last = outcome
        endedAt = now
        lastLength = now - startedAt
        shortSince = outcome.disk.has(reserve) ? nil : shortSince ?? now
        let least = outcome.isExceeded(by: outcome.disk) || shortSince != nil ? Self.backoffRange.lowerBound : .zero
        let pause = min(max((now - startedAt) * Self.backoffFactor, least), Self.backoffRange.upperBound)
        backoff = outcome.hasFreed ? .zero : pause
    }

    func isFull(_ disk: DiskSpace, now: Duration) -> Bool {
        guard !disk.has(reserve), isStalled, let last, let shortSince else { return false }
        return !last.mayRecover || now - shortSince >= Self.recoveryTimeout
    }
}
