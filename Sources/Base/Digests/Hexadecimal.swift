// Lower-case hexadecimal text of bytes, and the check that a text is nothing else.

package enum Hexadecimal {
    package static func text(_ bytes: [UInt8]) -> String {
        unsafe String(unsafeUninitializedCapacity: bytes.count * 2) { output in
            for (index, byte) in bytes.enumerated() {
                unsafe output[2 * index] = digit(byte >> 4)
                unsafe output[2 * index + 1] = digit(byte & 15)
            }
            return bytes.count * 2
        }
    }

    /// Nil unless `text` is two lower-case digits for each byte.
    package static func bytes(_ text: some StringProtocol) -> [UInt8]? {
        let values = text.utf8.map(value(ofDigit:))
        guard values.count % 2 == 0, values.allSatisfy({ $0 < 16 }) else { return nil }
        return stride(from: 0, to: values.count, by: 2).map { values[$0] << 4 | values[$0 + 1] }
    }

    /// True when `text` is exactly `count` lower-case hexadecimal digits.
    package static func isText(_ text: some StringProtocol, count: Int) -> Bool {
        text.utf8.count == count && text.utf8.allSatisfy { value(ofDigit: $0) < 16 }
    }

    /// The eight digits of `word`, the first one in the highest byte.
    static func digits(of word: UInt32) -> UInt64 {
        var nibbles = UInt64(word)
        nibbles = (nibbles | nibbles << 16) & 0x0000_ffff_0000_ffff
        nibbles = (nibbles | nibbles << 8) & 0x00ff_00ff_00ff_00ff
        nibbles = (nibbles | nibbles << 4) & 0x0f0f_0f0f_0f0f_0f0f
        let isLetter = (nibbles + 0x0606_0606_0606_0606) >> 4 & 0x0101_0101_0101_0101
        return nibbles + 0x3030_3030_3030_3030 + isLetter * UInt64(UInt8(ascii: "a") - UInt8(ascii: "0") - 10)
    }

    /// The digit of a value below 16.
    static func digit(_ value: UInt8) -> UInt8 {
        value < 10 ? UInt8(ascii: "0") + value : UInt8(ascii: "a") - 10 + value
    }

    /// The value of a lower-case digit; 255 for anything else.
    static func value(ofDigit digit: UInt8) -> UInt8 {
        // Masks, because the digits of a hash defeat branch prediction.
        let number = digit &- UInt8(ascii: "0")
        let letter = digit &- UInt8(ascii: "a")
        let isNumber = UInt8(truncatingIfNeeded: (Int(number) - 10) >> 8)
        let isLetter = UInt8(truncatingIfNeeded: (Int(letter) - 6) >> 8)
        return number & isNumber | (letter &+ 10) & isLetter | ~(isNumber | isLetter)
    }
}
