// Collects the header lines that libcurl reports into the head of the final response, within limits.
import HTTPTypes

struct ResponseHead: Sendable {
    private(set) var status = 0
    private(set) var headers = HTTPFields()
    private(set) var isComplete = false
    /// Interim responses and trailers count, too.
    private var lineCount = 0
    private var byteCount = 0

    static let lineBytesMax = 80 << 10
    static let bytesMax = 2 << 20
    static let fieldsMax = 256

    /// `line` has its line ending.
    mutating func take(_ line: [UInt8]) throws(ClientFailure) {
        var line = line[...]
        while line.last == UInt8(ascii: "\n") || line.last == UInt8(ascii: "\r") { line.removeLast() }
        try count(line)
        guard !isComplete else { return }
        guard status != 0 else { return try takeStatus(line) }
        guard let first = line.first else { return try end() }
        guard first != UInt8(ascii: " "), first != UInt8(ascii: "\t") else {
            // RFC 9112 §5.2: a folded value.
            guard let last = headers.indices.last else { throw .badResponse("its first header has no name") }
            headers[last].value += " " + String(decoding: line.drop { $0 <= UInt8(ascii: " ") }, as: UTF8.self)
            return
        }
        guard let colon = line.firstIndex(of: UInt8(ascii: ":")),
            let name = HTTPField.Name(String(decoding: line[..<colon], as: UTF8.self))
        else { throw .badResponse("a header has no valid name") }
        headers.append(HTTPField(name: name, value: line[(colon + 1)...]))
    }

    private mutating func count(_ line: ArraySlice<UInt8>) throws(ClientFailure) {
        lineCount += line.isEmpty ? 0 : 1
        byteCount += line.count
        guard line.count <= Self.lineBytesMax else {
            throw .badResponse("a header has more than \(Self.lineBytesMax) bytes")
        }
        guard byteCount <= Self.bytesMax else { throw .badResponse("its headers exceed \(Self.bytesMax) bytes") }
        // One is the status line.
        guard lineCount <= Self.fieldsMax + 1 else { throw .badResponse("it has more than \(Self.fieldsMax) headers") }
    }

    private mutating func takeStatus(_ line: ArraySlice<UInt8>) throws(ClientFailure) {
        let words = line.split(separator: UInt8(ascii: " "), maxSplits: 2)
        guard words.count > 1, let code = Int(String(decoding: words[1], as: UTF8.self)), (100...999).contains(code)
        else { throw .badResponse("it has no status") }
        status = code
    }

    private mutating func end() throws(ClientFailure) {
        guard status != 101 else { throw .badResponse("it switches to another protocol") }
        guard status >= 200 else {
            status = 0
            headers = [:]
            return
        }
        // RFC 9112 §6.3: a proxy in between may have read another length than libcurl does.
        guard headers[values: .contentLength].count + (headers.contains(.transferEncoding) ? 1 : 0) <= 1 else {
            throw .badResponse("it states its length more than once")
        }
        isComplete = true
    }
}
