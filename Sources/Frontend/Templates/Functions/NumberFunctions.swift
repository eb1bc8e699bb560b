// Defines the template functions for integer arithmetic and conversions. As in sprig, a value that is no number counts
// as 0.

enum NumberFunctions {
    static func addNumbers(_ table: inout [String: TemplateFunction]) {
        table.add("add", atLeast: 0) { (call) in .int(call.arguments.reduce(0) { $0 &+ integer($1) }) }
        table.add("add1", 1) { (call) in .int(integer(call.arguments[0]) &+ 1) }
        table.add("sub", 2) { (call) in .int(integer(call.arguments[0]) &- integer(call.arguments[1])) }
        table.add("mul", atLeast: 1) { (call) in .int(call.arguments.reduce(1) { $0 &* integer($1) }) }
        table.add("div", 2) { (call) throws(FunctionFailure) in
            .int(integer(call.arguments[0]).dividedReportingOverflow(by: try divisor(call)).partialValue)
        }
        table.add("mod", 2) { (call) throws(FunctionFailure) in
            .int(integer(call.arguments[0]).remainderReportingOverflow(dividingBy: try divisor(call)).partialValue)
        }
        for name in ["max", "biggest"] {
            table.add(name, atLeast: 1) { (call) in .int(call.arguments.map(integer).max() ?? 0) }
        }
        table.add("min", atLeast: 1) { (call) in .int(call.arguments.map(integer).min() ?? 0) }
        for name in ["int", "int64"] { table.add(name, 1) { (call) in .int(integer(call.arguments[0])) } }
        table.add("float64", 1) { (call) in .float(float(call.arguments[0])) }
        table.add("atoi", 1) { (call) throws(FunctionFailure) in .int(Int(try call.string(0)) ?? 0) }
        table.add("toDecimal", 1) { (call) throws(FunctionFailure) in .int(Int(try call.text(0), radix: 8) ?? 0) }
    }

    private static func divisor(_ call: TemplateCall) throws(FunctionFailure) -> Int {
        let divisor = integer(call.arguments[1])
        guard divisor != 0 else { throw FunctionFailure("division by zero.") }
        return divisor
    }

    static func integer(_ value: TemplateValue) -> Int {
        switch value {
        case .int(let int): int
        case .float(let double): Int(exactly: double.rounded(.towardZero)) ?? 0
        case .bool(let bool): bool ? 1 : 0
        case .string(let text): integer(text)
        default: 0
        }
    }

    /// Go's ParseInt with base 0; "3.0" counts as 3.
    private static func integer(_ text: String) -> Int {
        if case .int(let value)? = NumberLiteral.value(of: text) { return value }
        guard let point = text.utf8.firstIndex(of: UInt8(ascii: ".")),
            text.utf8[text.utf8.index(after: point)...].allSatisfy({ $0 == UInt8(ascii: "0") }),
            case .int(let value)? = NumberLiteral.value(of: String(text[..<point]))
        else { return 0 }
        return value
    }

    static func float(_ value: TemplateValue) -> Double {
        switch value {
        case .int(let int): Double(int)
        case .float(let double): double
        case .bool(let bool): bool ? 1 : 0
        case .string(let text): Double(text) ?? 0
        default: 0
        }
    }
}
