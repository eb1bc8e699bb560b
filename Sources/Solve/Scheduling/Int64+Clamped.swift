// Arithmetic on durations and sizes, which come from files and other nodes and may be false.

/// A negative operand counts as 0, and the result stops at `Int64.max`.
extension Int64 {
    package func clampedSum(_ other: Int64) -> Int64 {
        let (sum, overflow) = Swift.max(self, 0).addingReportingOverflow(Swift.max(other, 0))
        return overflow ? .max : sum
    }

    func clampedProduct(_ other: Int64) -> Int64 {
        let (product, overflow) = Swift.max(self, 0).multipliedReportingOverflow(by: Swift.max(other, 0))
        return overflow ? .max : product
    }
}
