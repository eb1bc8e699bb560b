// Sums and products of decimal digits: sprig computes floats this way, so that 0.1 and 0.2 are 0.3.

struct DecimalNumber {
    /// Digits after the point that a quotient has.
    private static let quotientPlaces = 16

    /// coefficient x 10^exponent
    let coefficient: Int128
    let exponent: Int

    private init(_ coefficient: Int128, _ exponent: Int) {
        self.coefficient = coefficient
        self.exponent = exponent
    }

    /// The shortest digits that read back as `value`; nil for what is no number.
    init?(_ value: Double) {
        guard value.isFinite else { return nil }
        let digits = DecimalDigits(shortest: value.magnitude)
        let magnitude = digits.digits.reduce(0 as Int128) { $0 * 10 + Int128($1) }
        self.init(value < 0 ? -magnitude : magnitude, digits.point - digits.digits.count)
    }

    var value: Double { Double("\(coefficient)e\(exponent)") ?? 0 }

    // MARK: nil when there are more digits than fit

    static func sum(_ left: DecimalNumber, _ right: DecimalNumber) -> DecimalNumber? {
        let exponent = min(left.exponent, right.exponent)
        guard let one = shifted(left.coefficient, by: left.exponent - exponent),
            let other = shifted(right.coefficient, by: right.exponent - exponent)
        else { return nil }
        let sum = one.addingReportingOverflow(other)
        return sum.overflow ? nil : DecimalNumber(sum.partialValue, exponent)
    }

    static func difference(_ left: DecimalNumber, _ right: DecimalNumber) -> DecimalNumber? {
        sum(left, DecimalNumber(-right.coefficient, right.exponent))
    }

    static func product(_ left: DecimalNumber, _ right: DecimalNumber) -> DecimalNumber? {
        let product = left.coefficient.multipliedReportingOverflow(by: right.coefficient)
        return product.overflow ? nil : DecimalNumber(product.partialValue, left.exponent + right.exponent)
    }

    /// Half is rounded away from zero.
    static func quotient(_ left: DecimalNumber, _ right: DecimalNumber) -> DecimalNumber? {
        let shift = left.exponent - right.exponent + quotientPlaces
        guard let dividend = shifted(left.coefficient, by: max(shift, 0)),
            let divisor = shifted(right.coefficient, by: max(-shift, 0)), divisor != 0
        else { return nil }
        let (quotient, remainder) = dividend.quotientAndRemainder(dividingBy: divisor)
        let isUp = remainder.magnitude >= divisor.magnitude - remainder.magnitude
        let away: Int128 = (dividend < 0) == (divisor < 0) ? 1 : -1
        return DecimalNumber(isUp ? quotient + away : quotient, -quotientPlaces)
    }

    private static func shifted(_ coefficient: Int128, by places: Int) -> Int128? {
        if coefficient == 0 { return 0 }
        var result = coefficient
        // An Int128 has 39 digits at most.
        guard places < 39 else { return nil }
        for _ in 0..<places {
            let next = result.multipliedReportingOverflow(by: 10)
            guard !next.overflow else { return nil }
            result = next.partialValue
        }
        return result
    }
}
