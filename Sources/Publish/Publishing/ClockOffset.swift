// Estimates whether this host's clock is wrong, by comparing it with several others.

/// The estimate is a median, so a minority of wrong reference clocks cannot fail a build.
enum ClockOffset {
    /// The median of this clock's offsets from others; 0 without any. Of an even number the greater of the two in the
    /// middle: where half of the clocks say that this one is wrong, nobody knows that it is right.
    static func median(_ offsets: [Int64]) -> Int64 {
        guard !offsets.isEmpty else { return 0 }
        let sorted = offsets.sorted()
        let lower = sorted[(sorted.count - 1) / 2]
        let upper = sorted[sorted.count / 2]
        return lower.magnitude > upper.magnitude ? lower : upper
    }
}
