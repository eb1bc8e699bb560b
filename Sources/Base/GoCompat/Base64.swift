// base64 (RFC 4648, sections 4 and 5).

package enum Base64 {
    /// How many `=` must follow the digits.
    package enum Padding: Sendable {
        /// As many as fill the last group of four.
        case exact
        /// As many or more.
        case atLeast
        /// Any number, or none.
        case optional
    }

    package enum Alphabet: Sendable {
        case standard
        /// `-` and `_` count as `+` and `/`.
        case standardOrURL
    }

    private static let digits = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/".utf8)
    private static let pad = UInt8(ascii: "=")

    /// In the standard alphabet, with padding.
    package static func encode(_ bytes: [UInt8]) -> String {
        let digits = Self.digits
        var text = [UInt8](repeating: pad, count: (bytes.count + 2) / 3 * 4)
        for start in stride(from: 0, to: bytes.count, by: 3) {
            let count = min(3, bytes.count - start)
            var bits = 0
            for index in 0..<count { bits |= Int(bytes[start + index]) << (16 - 8 * index) }
            for index in 0...count { text[start / 3 * 4 + index] = digits[bits >> (18 - 6 * index) & 63] }
        }
        return String(decoding: text, as: UTF8.self)
    }

    /// As Go's `StdEncoding`, which skips line breaks. Nil when the text is not base64.
    package static func decode(lines text: String, padding: Padding = .exact) -> [UInt8]? {
        decode(text.utf8.filter { $0 != UInt8(ascii: "\n") && $0 != UInt8(ascii: "\r") }, padding: padding)
    }

    /// Nil unless the text is digits and then padding. The unused bits of the last digit may be set, as in Go.
    package static func decode(
        _ text: some BidirectionalCollection<UInt8>, padding: Padding, alphabet: Alphabet = .standard
    ) -> [UInt8]? {
        let padCount = text.reversed().prefix { $0 == pad }.count
        let digitCount = text.count - padCount
        let missing = (4 - digitCount % 4) % 4
        let isPadded =
            switch padding {
            case .exact: padCount == missing
            case .atLeast: padCount >= missing
            case .optional: true
            }
        guard isPadded, digitCount % 4 != 1, digitCount > 0 || padCount == 0 else { return nil }
        var bytes: [UInt8] = []
        var bits: Int = 0
        var bitCount: Int = 0
        bytes.reserveCapacity(digitCount * 3 / 4)
        for digit in text.prefix(digitCount) {
            guard let value = value(of: digit, alphabet) else { return nil }
            bits = (bits << 6 | Int(value)) & 0xFFFF
            bitCount += 6
            if bitCount >= 8 {
                bitCount -= 8
                bytes.append(UInt8(truncatingIfNeeded: bits >> bitCount))
            }
        }
        return bytes
    }

    package static func isDigit(_ byte: UInt8, of alphabet: Alphabet) -> Bool { value(of: byte, alphabet) != nil }

    private static func value(of digit: UInt8, _ alphabet: Alphabet) -> UInt8? {
        switch digit {
        case UInt8(ascii: "A")...UInt8(ascii: "Z"): digit - UInt8(ascii: "A")
        case UInt8(ascii: "a")...UInt8(ascii: "z"): digit - UInt8(ascii: "a") + 26
        case UInt8(ascii: "0")...UInt8(ascii: "9"): digit - UInt8(ascii: "0") + 52
        case UInt8(ascii: "+"): 62
        case UInt8(ascii: "/"): 63
        case UInt8(ascii: "-") where alphabet == .standardOrURL: 62
        case UInt8(ascii: "_") where alphabet == .standardOrURL: 63
        default: nil
        }
    }
}
