// What the readers of JSON and TOML share: a position in the bytes, escapes, and bare scalars.
import HTTPClient

struct ConfigScanner {
    private let bytes: [UInt8]
    private var position = 0

    /// Of lists and tables inside each other.
    static let depthMax = 64

    init(_ bytes: [UInt8]) {
        self.bytes = bytes
        _ = take("\u{FEFF}")
    }

    var isAtEnd: Bool { position == bytes.count }

    func error(_ reason: String) -> ConfigError {
        ConfigError(reason, line: 1 + bytes[..<position].count { $0 == UInt8(ascii: "\n") })
    }

    func check(depth: Int) throws(ConfigError) {
        guard depth <= Self.depthMax else { throw error("it is nested more than \(Self.depthMax) levels deep") }
    }

    func isAt(_ text: String) -> Bool { bytes[position...].starts(with: text.utf8) }

    mutating func take(_ text: String) -> Bool {
        guard isAt(text) else { return false }
        position += text.utf8.count
        return true
    }

    mutating func expect(_ text: String) throws(ConfigError) {
        guard take(text) else { throw error("expected \"\(text)\"") }
    }

    mutating func take(while matches: (UInt8) -> Bool) -> String {
        let taken = bytes[position...].prefix(while: matches)
        position += taken.count
        return String(decoding: taken, as: UTF8.self)
    }

    mutating func skip(_ characters: String) { _ = take { characters.utf8.contains($0) } }

    /// The next byte of a string.
    mutating func stringByte(allowsNewline: Bool) throws(ConfigError) -> UInt8 {
        guard !isAtEnd, allowsNewline || !isAt("\n") else { throw error("a string is not closed") }
        position += 1
        return bytes[position - 1]
    }

    /// The rest of a string on one line, after its opening double quote.
    mutating func quoted() throws(ConfigError) -> String {
        var text: [UInt8] = []
        while !take("\"") { text += take("\\") ? try escape() : [try stringByte(allowsNewline: false)] }
        return String(decoding: text, as: UTF8.self)
    }

    /// What follows a backslash, in JSON or TOML. Half a surrogate pair is U+FFFD, as in Go.
    mutating func escape() throws(ConfigError) -> [UInt8] {
        let simple: KeyValuePairs<String, UInt8> = [
            "b": 8, "t": 9, "n": 10, "f": 12, "r": 13, "e": 27, "\"": 34, "/": 47, "\\": 92,
        ]
        for (letter, byte) in simple where take(letter) { return [byte] }
        var code = try hexadecimal(digits: take("u") ? 4 : take("U") ? 8 : take("x") ? 2 : 0)
        if (0xD800..<0xDC00).contains(code), take("\\u") {
            let low = try hexadecimal(digits: 4)
            if (0xDC00..<0xE000).contains(low) { code = 0x10000 + (code - 0xD800) << 10 + (low - 0xDC00) }
        }
        return Array(String(Unicode.Scalar(code) ?? "\u{FFFD}").utf8)
    }

    private mutating func hexadecimal(digits: Int) throws(ConfigError) -> UInt32 {
        let text = String(decoding: bytes[position...].prefix(digits), as: UTF8.self)
        guard text.utf8.count == digits, text.allSatisfy(\.isHexDigit), let code = UInt32(text, radix: 16) else {
            throw error("a string has an invalid escape")
        }
        position += digits
        return code
    }

    /// A boolean, a number or a date.
    mutating func bareScalar() throws(ConfigError) -> ConfigValue {
        let word = take { !",]}#\r\n\"".utf8.contains($0) }[...].trimming(\.isWhitespace)
        if let flag = Bool(word) { return .bool(flag) }
        let unsigned = word.drop { "+-".contains($0) }
        guard unsigned.first?.isNumber == true || unsigned == "inf" || unsigned == "nan" else {
            throw error("expected a value")
        }
        return .otherScalar(word)
    }
}
