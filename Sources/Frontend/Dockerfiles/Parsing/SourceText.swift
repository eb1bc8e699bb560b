// The checked bytes of one file, cut into lines, so that any byte can be named as file:line:column.

struct SourceText: Sendable {
    let file: String
    /// UTF-8: question marks stand for bytes that are none, one for each, so that offsets stay.
    let bytes: [UInt8]
    /// The bytes as they came, where there are such; nil otherwise.
    private let written: [UInt8]?
    /// Where each line begins; the newline belongs to the line that it ends.
    private let lineStarts: [Int]

    var lineCount: Int { lineStarts.count }

    /// Refuses what no builder could read: too many bytes, a line beyond the limit, NUL. Whether a line is UTF-8 is asked
    /// with `checkText`, by those who read it.
    init(_ bytes: [UInt8], file: String) throws(DockerfileError) {
        self.file = file
        guard bytes.count <= DockerfileLimits.fileBytesMax else {
            let limit = DockerfileLimits.fileBytesMax >> 20
            let message = "the file has \(bytes.count) bytes, more than the limit of \(limit) MiB"
            throw DockerfileError(location: SourceLocation(file: file, line: 1), message: message)
        }
        let repaired = Self.repaired(bytes)
        self.bytes = repaired ?? bytes
        written = repaired == nil ? nil : bytes
        var starts: [Int] = bytes.isEmpty ? [] : [0]
        for (index, byte) in bytes.enumerated() where byte == 0x0A && index + 1 < bytes.count {
            starts.append(index + 1)
        }
        lineStarts = starts
        try checkLines()
        if let zero = bytes.firstIndex(of: 0) {
            throw DockerfileError(location: location(ofByte: zero), message: "the text contains a NUL byte")
        }
    }

    /// Refuses a line that is not UTF-8. Comments need not be: other builders read bytes, and nothing is made of them.
    func checkText(ofLine index: Int) throws(DockerfileError) {
        guard let written, let wrong = line(index).indices.first(where: { bytes[$0] != written[$0] }) else { return }
        throw DockerfileError(
            location: location(ofByte: wrong), message: "the text is not UTF-8", hint: "save the file as UTF-8")
    }

    /// The bytes of a line, its newline included.
    func line(_ index: Int) -> ArraySlice<UInt8> {
        let end = index + 1 < lineStarts.count ? lineStarts[index + 1] : bytes.count
        return bytes[lineStarts[index]..<end]
    }

    func location(ofByte offset: Int, endLine: Int? = nil) -> SourceLocation {
        let index = lineIndex(ofByte: offset)
        let start = index < lineStarts.count ? lineStarts[index] : 0
        let before = bytes[start..<max(start, min(offset, bytes.count))]
        let column = before.reduce(1) { $0 + ($1 & 0xC0 == 0x80 ? 0 : 1) }
        return SourceLocation(file: file, line: index + 1, column: column, endLine: endLine)
    }

    /// Gives a fault its place: its offset counts in `logical`, or in the file when there is no logical line yet.
    func error(_ fault: Fault, in logical: LogicalLine? = nil, endLine: Int? = nil) -> DockerfileError {
        let offset = fault.offset ?? logical?.bytes.firstIndex { !$0.isBlank } ?? 0
        let place = location(ofByte: logical?.sourceOffset(of: offset) ?? offset, endLine: endLine)
        return DockerfileError(location: place, message: fault.message, hint: fault.hint)
    }

    private func lineIndex(ofByte offset: Int) -> Int {
        var low = 0
        var high = lineStarts.count
        while low < high {
            let middle = (low + high) / 2
            if lineStarts[middle] <= offset { low = middle + 1 } else { high = middle }
        }
        return max(0, low - 1)
    }

    private func checkLines() throws(DockerfileError) {
        for index in lineStarts.indices where line(index).count > DockerfileLimits.lineBytesMax {
            throw DockerfileError(
                location: SourceLocation(file: file, line: index + 1),
                message:
                    "the line has \(line(index).count) bytes, more than the \(DockerfileLimits.lineBytesMax) allowed",
                hint: "break it with the escape character at the end of a line"
            )
        }
    }

    /// Nil where all of it is UTF-8.
    private static func repaired(_ bytes: [UInt8]) -> [UInt8]? {
        do {
            _ = try UTF8Span(validating: bytes.span)
            return nil
        } catch {
            return replacingErrors(in: bytes)
        }
    }

    private static func replacingErrors(in bytes: [UInt8]) -> [UInt8] {
        var result = bytes
        var rest = bytes.makeIterator()
        var parser = Unicode.UTF8.ForwardParser()
        var offset = 0
        while true {
            switch parser.parseScalar(from: &rest) {
            case .valid(let scalar): offset += scalar.count
            case .error(let length):
                for index in offset..<(offset + length) { result[index] = UInt8(ascii: "?") }
                offset += length
            case .emptyInput: return result
            }
        }
    }
}
