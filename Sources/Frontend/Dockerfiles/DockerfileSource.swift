// A Dockerfile's bytes and lines in BuildKit's JSON, from which clients print excerpts.

import GoCompat
package import Images

package struct DockerfileSource: Sendable {
    /// For messages.
    package let name: String
    package let bytes: [UInt8]

    package init(name: String, bytes: [UInt8]) {
        self.name = name
        self.bytes = bytes
    }

    package var base64: CanonicalJSON { .text(Base64.encode(bytes)) }

    /// A `pb.SourceInfo`.
    package var json: CanonicalJSON {
        .object(["filename": .text(name), "data": base64, "language": .text("Dockerfile")])
    }

    /// The first line that `text` names as `NAME:LINE`.
    package func line(in text: String) -> Int? {
        let numbers = text.split(separator: name + ":", omittingEmptySubsequences: false).dropFirst()
        return numbers.lazy.compactMap { Int($0.prefix(while: \.isNumber)) }.first { $0 <= bytes.count }
    }

    /// The locations of all instructions in stages, by their first lines. Empty if the file does not parse.
    package var locations: [Int: SourceLocation] {
        let stages = (try? Dockerfile.parse(bytes, name: name))?.stages ?? []
        return Dictionary(stages.flatMap { [$0.location] + $0.instructions.map(\.location) }.map { ($0.line, $0) }) {
            $1
        }
    }

    /// The whole instruction that an error names.
    package func location(in text: String) -> SourceLocation? {
        line(in: text).map { locations[$0] ?? SourceLocation(file: name, line: $0) }
    }
}

extension SourceLocation {
    /// `pb.Range`s.
    package var ranges: CanonicalJSON {
        .array([
            .object([
                "start": .object(["line": .number(Int64(line))]), "end": .object(["line": .number(Int64(endLine))]),
            ])
        ])
    }

    /// A `pb.Location`.
    package var json: CanonicalJSON { .object(["ranges": ranges]) }
}
