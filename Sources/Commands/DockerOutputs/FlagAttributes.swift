// The attributes of one `--output`: a CSV record of KEY=VALUE, or a bare path (buildx, util/buildflags/export.go).
import CommandSupport
import Dockerfiles
import GoCompat

/// Attributes are taken out as they are understood, so that the rest can be reported.
struct OutputFields {
    private let text: String
    private var fields: [(key: String, value: String)] = []

    private static let attributesMax = 10_000
    private static let namesMax = 1_000

    init(_ text: String) throws(UsageError) {
        self.text = text
        guard let record = DockerValues.fields(text) else {
            throw error("it is not valid CSV: put quotes around a whole field, as in type=image,\"name=a,b\"")
        }
        if record.count == 1, !text.hasPrefix("type="), !text.hasPrefix("\"") {
            fields = [("type", text == "-" ? "tar" : "local"), ("dest", text)]
            return
        }
        // As in buildx, the keys of annotations are lowered with the others.
        for (key, value) in record {
            guard let value else { throw error("the field \"\(key)\" has no value: write KEY=VALUE") }
            let trimmed = key.drop(while: \.isWhitespace).reversed().drop(while: \.isWhitespace).reversed()
            fields.append((String(trimmed), value))
        }
    }

    /// The attributes that a client has parsed; their keys keep their case.
    init(_ exporter: ClientExporter) throws(UsageError) {
        text = "type=\(exporter.type)"
        let nameCount = (exporter.attributes["name"] ?? "").utf8.count { $0 == UInt8(ascii: ",") } + 1
        guard exporter.attributes.count <= Self.attributesMax, nameCount <= Self.namesMax else {
            throw error(
                "it has more than \(Self.attributesMax) attributes or \(Self.namesMax) names: give fewer")
        }
        fields = exporter.attributes.sorted { $0.key < $1.key } + [("type", exporter.type)]
    }

    /// Replaces the values of `keys`.
    mutating func replace(_ keys: Set<String>, with value: (String) throws -> String) rethrows {
        fields = try fields.map { keys.contains($0.key) ? ($0.key, try value($0.value)) : $0 }
    }

    /// The last value of `key`.
    mutating func take(_ key: String) -> String? { take { $0 == key }.last?.value }

    mutating func take(where isWanted: (String) -> Bool) -> [(key: String, value: String)] {
        defer { fields.removeAll { isWanted($0.key) } }
        return fields.filter { isWanted($0.key) }
    }

    /// As in BuildKit, an empty value is true.
    mutating func takeBool(_ key: String) throws(UsageError) -> Bool? {
        guard let text = take(key) else { return nil }
        guard let value = text.isEmpty ? true : goBool(text) else {
            throw error("\(key)=\(text) is not a boolean: write true or false")
        }
        return value
    }

    func message(_ sentence: String) -> String { "--output \(text): \(sentence)" }

    func error(_ sentence: String) -> UsageError { UsageError(message(sentence)) }
}
