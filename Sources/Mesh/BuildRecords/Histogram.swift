// Counts durations in buckets, for a metrics page.

package struct Histogram: Sendable {
    /// Each bucket counts the values above the previous bound, up to and including its own.
    package private(set) var buckets: [(bound: Double, count: Int)]
    package private(set) var sum = 0.0

    /// - Parameter bounds: rising seconds, of which the last is infinite.
    package init(bounds: [Double]) { buckets = bounds.map { ($0, 0) } }

    package mutating func observe(_ duration: Duration) {
        let seconds = duration / .seconds(1)
        sum += seconds
        if let index = buckets.firstIndex(where: { seconds <= $0.bound }) { buckets[index].count += 1 }
    }
}
