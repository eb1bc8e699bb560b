// Parses what `git cat-file --batch` prints: a header line, the object, and a line feed, for each request.
package import FileTrees

// Safety: the pieces that a sink gets are spans of the buffer.

package struct BatchAnswers {
    /// Bytes of the line before an object.
    private static let headerMax = 256

    /// For messages.
    private let repository: String
    private let fill: (inout [UInt8]) throws -> Int
    private var buffer: [UInt8]
    private var unread = 0..<0

    /// - Parameter fill: writes git's next bytes to the start of the buffer and counts them; 0 at the end.
    package init(repository: String, bufferBytes: Int, fill: @escaping (inout [UInt8]) throws -> Int) {
        self.repository = repository
        self.fill = fill
        buffer = [UInt8](repeating: 0, count: bufferBytes)
    }

    /// Gives the next answer, which must be the object `id` of the kind `type`, to `sink`.
    package mutating func read(_ id: ObjectID, type: String, index: Int, into sink: inout some FileSink) throws {
        var rest = try header(of: id, type: type)
        try sink.begin(index, byteCount: rest)
        while rest > 0 {
            if unread.isEmpty { try refill() }
            let piece = unread.prefix(rest)
            // A span must not borrow from a stored property; the array is not copied.
            let bytes = buffer
            try unsafe sink.take(bytes.span.bytes.extracting(piece))
            rest -= piece.count
            unread = unread.dropFirst(piece.count)
        }
        guard try nextByte() == UInt8(ascii: "\n") else { throw ended }
        try sink.end()
    }

    var ended: GitError {
        .failed(
            command: "cat-file", status: "exited early",
            message: "the object store of \(repository) cannot be read; run `git fsck` for details")
    }

    private mutating func refill() throws {
        let count = try fill(&buffer)
        guard count > 0 else { throw ended }
        unread = 0..<count
    }

    private mutating func nextByte() throws -> UInt8 {
        if unread.isEmpty { try refill() }
        return buffer[unread.removeFirst()]
    }

    /// `<id> <type> <size>`, or `<id> missing`.
    private mutating func header(of id: ObjectID, type: String) throws -> Int {
        var line: [UInt8] = []
        while case let byte = try nextByte(), byte != UInt8(ascii: "\n") {
            line.append(byte)
            guard line.count <= Self.headerMax else { throw ended }
        }
        let words = String(decoding: line, as: UTF8.self).split(separator: " ")
        if words.last == "missing" { throw GitError.objectMissing(id.hex, repository: repository) }
        guard words.count == 3, words[0] == id.hex, let byteCount = Int(words[2]), byteCount >= 0 else {
            throw GitError.unexpectedOutput(command: "cat-file", String(decoding: line, as: UTF8.self))
        }
        guard words[1] == type else {
            throw GitError.unexpectedObject(id.hex, wanted: type, found: String(words[1]))
        }
        return byteCount
    }
}
