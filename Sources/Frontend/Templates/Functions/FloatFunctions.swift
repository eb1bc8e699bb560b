// Defines the template functions for floats, such as `addf`, `floor`, `ceil` and `round`.

enum FloatFunctions {
    static func addFloats(_ table: inout [String: TemplateFunction]) {
        table.add("addf", atLeast: 0) { (call) in
            .float(decimal([0] + call.arguments.map(NumberFunctions.float), DecimalNumber.sum, +))
        }
        table.add("add1f", 1) { (call) in
            .float(decimal([NumberFunctions.float(call.arguments[0]), 1], DecimalNumber.sum, +))
        }
        table.add("subf", atLeast: 1) { (call) in
            .float(decimal(call.arguments.map(NumberFunctions.float), DecimalNumber.difference, -))
        }
        table.add("mulf", atLeast: 1) { (call) in
            .float(decimal(call.arguments.map(NumberFunctions.float), DecimalNumber.product, *))
        }
        table.add("divf", atLeast: 1) { (call) throws(FunctionFailure) in
            let values = call.arguments.map(NumberFunctions.float)
            guard !values.dropFirst().contains(0) else { throw FunctionFailure("division by zero.") }
            return .float(decimal(values, DecimalNumber.quotient, /))
        }
        table.add("maxf", atLeast: 1) { (call) in .float(call.arguments.map(NumberFunctions.float).max() ?? 0) }
        table.add("minf", atLeast: 1) { (call) in .float(call.arguments.map(NumberFunctions.float).min() ?? 0) }
        table.add("floor", 1) { (call) in .float(NumberFunctions.float(call.arguments[0]).rounded(.down)) }
        table.add("ceil", 1) { (call) in .float(NumberFunctions.float(call.arguments[0]).rounded(.up)) }
        table.add("round", 2...3) { (call) throws(FunctionFailure) in try rounded(call) }
    }

    /// Combines the values from the first on: by decimal digits where they suffice, else as floats.
    private static func decimal(
        _ values: [Double], _ exact: (DecimalNumber, DecimalNumber) -> DecimalNumber?,
        _ binary: (Double, Double) -> Double
    ) -> Double {
        var result = values[0]
        var digits = DecimalNumber(result)
        for next in values.dropFirst() {
            if let left = digits, let right = DecimalNumber(next), let combined = exact(left, right) {
                digits = combined
                result = combined.value
            } else {
                result = binary(result, next)
                digits = DecimalNumber(result)
            }
        }
        return result
    }

    /// The third argument is the fraction from which on is rounded up; half by default.
    private static func rounded(_ call: TemplateCall) throws(FunctionFailure) -> TemplateValue {
        let value = NumberFunctions.float(call.arguments[0])
        let places = try call.int(1)
        guard (-300...300).contains(places) else { throw FunctionFailure("rounding takes at most 300 places.") }
        let threshold = call.count > 2 ? NumberFunctions.float(call.arguments[2]) : 0.5
        var power = 1.0
        for _ in 0..<abs(places) { power *= 10 }
        if places < 0 { power = 1 / power }
        let scaled = value * power
        guard scaled.isFinite else { return .float(value) }
        let whole = scaled.rounded(.towardZero)
        let fraction = scaled - whole
        let result = fraction >= threshold ? scaled.rounded(.up) : scaled.rounded(.down)
        return .float(result / power)
    }
}
