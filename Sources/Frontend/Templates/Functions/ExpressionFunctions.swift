// Defines sprig's functions for regular expressions.
import GoCompat

enum ExpressionFunctions {
    /// Instructions times scalars that count as one step.
    private static let workPerStep = 16
    /// What compiling a short expression costs.
    private static let stepsPerCompilation = 32

    static func addExpressions(_ table: inout [String: TemplateFunction]) {
        for must in ["", "must"] {
            func add(_ name: String, _ arguments: Int, _ body: @escaping BuiltinFunctions.Body) {
                table.add(must.isEmpty ? "regex\(name)" : "mustRegex\(name)", arguments, body)
            }
            add("Match", 2) { (call) throws(FunctionFailure) in
                let (expression, text) = try prepare(call, text: 1)
                return .bool(expression.firstMatch(in: text, from: 0) != nil)
            }
            add("Find", 2) { (call) throws(FunctionFailure) in
                let (expression, text) = try prepare(call, text: 1)
                guard let match = expression.firstMatch(in: text, from: 0) else { return .string("") }
                return .string(string(text, match[0], match[1]))
            }
            add("FindAll", 3) { (call) throws(FunctionFailure) in
                let (expression, text) = try prepare(call, text: 1)
                let limit = try call.int(2)
                let found = try matches(of: expression, in: text, limit: limit < 0 ? .max : limit, call)
                return try call.made(found.map { .string(string(text, $0[0], $0[1])) })
            }
            add("ReplaceAll", 3) { (call) throws(FunctionFailure) in try replaced(call, literal: false) }
            add("ReplaceAllLiteral", 3) { (call) throws(FunctionFailure) in try replaced(call, literal: true) }
            add("Split", 3) { (call) throws(FunctionFailure) in try split(call) }
        }
        table.add("regexQuoteMeta", 1) { (call) throws(FunctionFailure) in
            var result = ""
            for scalar in try call.string(0).unicodeScalars {
                if "\\.+*?()|[]{}^$".unicodeScalars.contains(scalar) { result += "\\" }
                result.unicodeScalars.append(scalar)
            }
            return try call.made(result)
        }
    }

    /// Charges one search over the whole text.
    private static func prepare(
        _ call: TemplateCall, text index: Int
    ) throws(FunctionFailure) -> (RegularExpression, [Unicode.Scalar]) {
        let written = try call.string(index)
        var text: [Unicode.Scalar] = []
        text.reserveCapacity(written.utf8.count)
        for scalar in written.unicodeScalars { text.append(scalar) }
        let expression: RegularExpression
        do {
            expression = try RegularExpression(try call.string(0))
        } catch let error as RegularExpressionError {
            throw FunctionFailure("invalid regular expression: \(error)")
        } catch {
            throw FunctionFailure("argument 1 must be a string, not \(call.arguments[0].typeName).")
        }
        let work = expression.workPerScalar.multipliedReportingOverflow(by: text.count + 1)
        try call.budget.spend(steps: work.overflow ? .max : work.partialValue / workPerStep + stepsPerCompilation)
        return (expression, text)
    }

    private static func matches(
        of expression: RegularExpression, in text: [Unicode.Scalar], limit: Int = .max, _ call: TemplateCall
    ) throws(FunctionFailure) -> [[Int?]] {
        try expression.matches(in: text, limit: limit) { (scanned) throws(FunctionFailure) in
            try call.budget.spend(steps: scanned * expression.workPerScalar / workPerStep)
            try call.budget.spend(elements: 1)
        }
    }

    private static func string(_ text: [Unicode.Scalar], _ start: Int?, _ end: Int?) -> String {
        guard let start, let end else { return "" }
        var bytes: [UInt8] = []
        bytes.reserveCapacity(end - start)
        for index in start..<end {
            if text[index].isASCII { bytes.append(UInt8(text[index].value)) } else { bytes += text[index].utf8 }
        }
        return String(decoding: bytes, as: UTF8.self)
    }

    private static func replaced(_ call: TemplateCall, literal: Bool) throws(FunctionFailure) -> TemplateValue {
        let (expression, text) = try prepare(call, text: 1)
        let replacement = try call.string(2)
        var result = ""
        var position = 0
        for match in try matches(of: expression, in: text, call) {
            result += string(text, position, match[0])
            result += literal ? replacement : expand(replacement, match, text, expression)
            guard result.utf8.count <= call.budget.limits.outputBytes else { break }
            position = match[1] ?? position
        }
        return try call.made(result + string(text, position, text.count))
    }

    /// `$1`, `$name`, `${1}` and `$$`; the longest name is taken, unknown ones are empty.
    private static func expand(
        _ replacement: String, _ match: [Int?], _ text: [Unicode.Scalar], _ expression: RegularExpression
    ) -> String {
        var result = ""
        var rest = replacement.unicodeScalars[...]
        while let scalar = rest.popFirst() {
            guard scalar == "$", let next = rest.first else {
                result.unicodeScalars.append(scalar)
                continue
            }
            if next == "$" {
                rest.removeFirst()
                result += "$"
                continue
            }
            let inner = next == "{" ? rest.dropFirst() : rest
            let name = inner.prefix(while: RegularExpression.isWord)
            let after = inner[name.endIndex...]
            guard !name.isEmpty, next != "{" || after.first == "}" else {
                result += "$"
                continue
            }
            rest = next == "{" ? after.dropFirst() : after
            let group = Int(String(name)) ?? expression.groupNames[String(name)] ?? -1
            if match.indices.contains(group &* 2), group >= 0, group <= match.count / 2 {
                result += string(text, match[2 * group], match[2 * group + 1])
            }
        }
        return result
    }

    /// Go's Split: a limit of 0 gives nothing, a negative one all parts.
    private static func split(_ call: TemplateCall) throws(FunctionFailure) -> TemplateValue {
        let (expression, text) = try prepare(call, text: 1)
        let limit = try call.int(2)
        guard limit != 0 else { return .list(of: [TemplateValue]()) }
        if !(try call.string(0).isEmpty), text.isEmpty { return .list(of: [""]) }
        var parts: [TemplateValue] = []
        var start = 0
        var end = 0
        for match in try matches(of: expression, in: text, call) {
            if limit > 0, parts.count == limit - 1 { break }
            guard let matchStart = match[0], let matchEnd = match[1] else { continue }
            end = matchStart
            if matchEnd != 0 { parts.append(.string(string(text, start, end))) }
            start = matchEnd
        }
        if end != text.count { parts.append(.string(string(text, start, text.count))) }
        return try call.made(parts)
    }
}
