// Reads NAME=VALUE lines as shells and dotenv tools write them.
import CommandSupport

enum EnvFile {
    /// Of a repeated name the last value counts, as in a shell. Nothing is expanded.
    static func variables(_ text: String) throws(UsageError) -> [String: String] {
        var values: [String: String] = [:]
        for (index, written) in text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).enumerated() {
            let line = written.drop(while: \.isWhitespace)
            if line.isEmpty || line.hasPrefix("#") { continue }
            guard let sign = line.firstIndex(of: "=") else { throw UsageError("line \(index + 1) is not NAME=VALUE") }
            var name = trimmed(line[..<sign])
            if name.prefix(while: { !$0.isWhitespace }) == "export" { name = trimmed(name.dropFirst("export".count)) }
            let value = line[sign...].dropFirst()
            values[String(name)] = String(unquoted(trimmed(value)) ?? trimmed(withoutComment(value)))
        }
        return values
    }

    /// Nil unless one pair of quotes holds the whole value. Anything else is no error here: the file may have other
    /// programs' variables too, and the values of a report need no escapes.
    private static func unquoted(_ value: Substring) -> Substring? {
        guard let quote = value.first, quote == "\"" || quote == "'", let end = value.dropFirst().firstIndex(of: quote)
        else { return nil }
        let rest = trimmed(value[end...].dropFirst())
        return rest.isEmpty || rest.hasPrefix("#") ? value[..<end].dropFirst() : nil
    }

    private static func withoutComment(_ value: Substring) -> Substring {
        let start = zip(value, value.indices.dropFirst()).first { $0.0.isWhitespace && value[$0.1] == "#" }
        return value[..<(start?.1 ?? value.endIndex)]
    }

    private static func trimmed(_ text: Substring) -> Substring {
        var rest = text.drop(while: \.isWhitespace)
        while rest.last?.isWhitespace == true { rest.removeLast() }
        return rest
    }
}
