// base32 with the alphabet of RFC 4648, section 6.

enum Base32 {
    private static let alphabet = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZ234567".utf8)

    static func encode(_ bytes: [UInt8]) -> String {
        var result: [UInt8] = []
        for start in stride(from: 0, to: bytes.count, by: 5) {
            let group = bytes[start..<min(start + 5, bytes.count)]
            var bits = 0
            for index in 0..<5 { bits = bits << 8 | (index < group.count ? Int(group[start + index]) : 0) }
            let used = (group.count * 8 + 4) / 5
            for index in 0..<8 {
                result.append(index < used ? alphabet[bits >> (35 - 5 * index) & 31] : UInt8(ascii: "="))
            }
        }
        return String(decoding: result, as: UTF8.self)
    }

    /// Padding is required; line ends are passed over. nil when the text is something else.
    static func decode(_ text: String) -> [UInt8]? {
        let bytes = text.utf8.filter { $0 != UInt8(ascii: "\n") && $0 != UInt8(ascii: "\r") }
        let padding = bytes.reversed().prefix { $0 == UInt8(ascii: "=") }.count
        guard bytes.count % 8 == 0, [0, 1, 3, 4, 6].contains(padding) else { return nil }
        var result: [UInt8] = []
        var bits: Int = 0
        var count: Int = 0
        for byte in bytes.dropLast(padding) {
            guard let value = alphabet.firstIndex(of: byte) else { return nil }
            bits = (bits << 5 | value) & 0xFFFF
            count += 5
            if count >= 8 {
                count -= 8
                result.append(UInt8(truncatingIfNeeded: bits >> count))
            }
        }
        return result
    }
}
