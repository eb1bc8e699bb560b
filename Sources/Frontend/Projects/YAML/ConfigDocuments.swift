// One rendered text → its documents, split as in werf: at lines of `---`, with blanks or a comment behind at most.

struct ConfigDocument: Equatable {
    /// With its last line end, which belongs to a block scalar that ends the document.
    let text: String
    /// The line of the whole text on which the document begins.
    let firstLine: Int
}

enum ConfigDocuments {
    private static let byteOrderMark = Array("\u{FEFF}".utf8)

    /// Documents of blanks and comments only are left out. So is a byte order mark at the start of a line: an included
    /// file brings its own.
    static func split(_ text: String) -> [ConfigDocument] {
        var documents: [ConfigDocument] = []
        var content: [UInt8] = []
        var hasContent = false
        var firstLine = 1
        var number = 0
        func finish() {
            if hasContent {
                documents.append(ConfigDocument(text: String(decoding: content, as: UTF8.self), firstLine: firstLine))
            }
            content = []
            hasContent = false
            firstLine = number + 1
        }
        var rest = Array(text.utf8)[...]
        while !rest.isEmpty {
            var line = takeLine(from: &rest)
            while line.starts(with: byteOrderMark) { line.removeFirst(byteOrderMark.count) }
            number += 1
            if line.starts(with: "---".utf8), isBlank(line.dropFirst(3)) {
                finish()
            } else {
                content += line
                hasContent = hasContent || !isBlank(line)
            }
        }
        finish()
        return documents
    }

    /// With its end, which in YAML is LF, CR LF or CR.
    private static func takeLine(from text: inout ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        let start = text.firstIndex { $0 == UInt8(ascii: "\n") || $0 == UInt8(ascii: "\r") }
        let end = start.map { $0 + (text[$0...].starts(with: "\r\n".utf8) ? 2 : 1) } ?? text.endIndex
        defer { text = text[end...] }
        return text[..<end]
    }

    private static func isBlank(_ line: ArraySlice<UInt8>) -> Bool {
        let first = line.first { !" \t\r\n".utf8.contains($0) }
        return first == nil || first == UInt8(ascii: "#")
    }
}
