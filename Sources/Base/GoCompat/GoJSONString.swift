// Strings as Go's encoding/json writes them.

package enum GoJSONString {
    /// - Parameter escapesMarkup: `<`, `>` and `&` are escaped, so that the text can stand in HTML.
    package static func quoted(_ text: String, escapesMarkup: Bool = true) -> String {
        var result = "\""
        for scalar in text.unicodeScalars {
            switch scalar {
            case "\"": result += "\\\""
            case "\\": result += "\\\\"
            case "\n": result += "\\n"
            case "\r": result += "\\r"
            case "\t": result += "\\t"
            case "\u{08}": result += "\\b"
            case "\u{0C}": result += "\\f"
            case "<", ">", "&": result += escapesMarkup ? escape(scalar) : String(Character(scalar))
            case "\u{2028}", "\u{2029}": result += escape(scalar)
            default:
                if scalar.value < 0x20 { result += escape(scalar) } else { result.unicodeScalars.append(scalar) }
            }
        }
        return result + "\""
    }

    private static func escape(_ scalar: Unicode.Scalar) -> String {
        let hex = String(scalar.value, radix: 16)
        return "\\u" + String(repeating: "0", count: max(4 - hex.utf8.count, 0)) + hex
    }
}
