// Defines `wrap`, `wrapWith`, `abbrev` and `abbrevboth`. They cut text to a width, which goutils counts in bytes.

enum WrappingFunctions {
    static func addWrapping(_ table: inout [String: TemplateFunction]) {
        table.add("wrap", 2) { (call) throws(FunctionFailure) in
            try wrapped(try call.string(1), to: try call.int(0), by: "\n", cutsWords: false, call)
        }
        table.add("wrapWith", 3) { (call) throws(FunctionFailure) in
            let separator = try call.string(1)
            return try wrapped(
                try call.string(2), to: try call.int(0), by: separator.isEmpty ? "\n" : separator, cutsWords: true, call
            )
        }
        table.add("abbrev", 2) { (call) throws(FunctionFailure) in
            let width = try call.int(0)
            let text = try call.string(1)
            return try call.made(width < 4 ? text : abbreviated(text, from: 0, to: width))
        }
        table.add("abbrevboth", 3) { (call) throws(FunctionFailure) in
            let start = try call.int(0)
            let width = try call.int(1)
            let text = try call.string(2)
            let isNarrow = width < 4 || start > 0 && width < 7
            return try call.made(isNarrow ? text : abbreviated(text, from: start, to: width))
        }
    }

    private static func wrapped(
        _ text: String, to width: Int, by separator: String, cutsWords: Bool, _ call: TemplateCall
    ) throws(FunctionFailure) -> TemplateValue {
        let width = max(width, 1)
        let bytes = Array(text.utf8)
        // Two lines together are longer than the width.
        try call.budget.spend(steps: bytes.count / width * 2 + 1)
        let lines = lines(bytes, width, cutsWords: cutsWords)
        let added = lines.count.multipliedReportingOverflow(by: separator.utf8.count)
        try call.budget.spend(bytes: added.overflow ? .max : bytes.count &+ added.partialValue)
        return .string(lines.map { String(decoding: bytes[$0], as: UTF8.self) }.joined(separator: separator))
    }

    /// Spaces at the beginning of a line go, unless the rest fits.
    private static func lines(_ text: [UInt8], _ width: Int, cutsWords: Bool) -> [Range<Int>] {
        let space = UInt8(ascii: " ")
        var lines: [Range<Int>] = []
        var start = 0
        while text.count - start > width {
            if text[start] == space {
                start += 1
            } else if let end = text[start...(start + width)].lastIndex(of: space) {
                lines.append(start..<end)
                start = end + 1
            } else if cutsWords {
                lines.append(start..<(start + width))
                start += width
            } else if let end = text[(start + width)...].firstIndex(of: space) {
                lines.append(start..<end)
                start = end + 1
            } else {
                break
            }
        }
        return lines + [start..<text.count]
    }

    /// With an ellipsis at the end, and one at the beginning when more than four bytes before `start` go.
    private static func abbreviated(_ text: String, from start: Int, to width: Int) -> String {
        let size = text.utf8.count
        guard size > width else { return text }
        let kept = width - 3
        let start = min(max(start, 0), size - kept)
        if start <= 4 { return text.bytes(0..<kept) + "..." }
        if start + kept < size { return "..." + text.bytes(start..<(start + kept - 3)) + "..." }
        return "..." + text.bytes((size - kept)..<size)
    }
}
