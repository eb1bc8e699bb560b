// Sums of numbers that peers report, which may be false.

extension Int64 {
    /// The sum stops at `Int64.max`.
    mutating func addSaturating(_ amount: UInt64) {
        let sum = addingReportingOverflow(Int64(clamping: amount))
        self = sum.overflow ? Int64.max : sum.partialValue
    }
}
