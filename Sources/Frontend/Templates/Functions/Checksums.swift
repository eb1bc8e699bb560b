// Defines the template functions `sha1sum` and `adler32sum`, which take text or the bytes of a binary file.

enum Checksums {
    static func addChecksums(_ table: inout [String: TemplateFunction]) {
        table.add("sha1sum", 1) { (call) throws(FunctionFailure) in
            let bytes = try call.bytes(0)
            try call.budget.spend(steps: bytes.count / TemplateBudget.bytesPerStep + 1)
            return .string(SHA1.digest(bytes))
        }
        table.add("adler32sum", 1) { (call) throws(FunctionFailure) in
            let bytes = try call.bytes(0)
            try call.budget.spend(steps: bytes.count / TemplateBudget.bytesPerStep + 1)
            var low = 1
            var high = 0
            for byte in bytes {
                low = (low + Int(byte)) % 65521
                high = (high + low) % 65521
            }
            return .string(String(high << 16 | low))
        }
    }
}

/// RFC 3174. For templates that name things by it; no digest of a build rests on it.
enum SHA1 {
    /// In hexadecimal digits.
    static func digest(_ bytes: [UInt8]) -> String {
        var state: [UInt32] = [0x6745_2301, 0xEFCD_AB89, 0x98BA_DCFE, 0x1032_5476, 0xC3D2_E1F0]
        var message = bytes + [0x80]
        message += [UInt8](repeating: 0, count: (120 - message.count % 64) % 64)
        let bits = UInt64(bytes.count) * 8
        message += stride(from: 56, through: 0, by: -8).map { UInt8(truncatingIfNeeded: bits >> UInt64($0)) }
        var words = [UInt32](repeating: 0, count: 80)
        for start in stride(from: 0, to: message.count, by: 64) {
            for index in 0..<16 {
                words[index] = (0..<4).reduce(0) { $0 << 8 | UInt32(message[start + 4 * index + $1]) }
            }
            for index in 16..<80 {
                words[index] = rotated(words[index - 3] ^ words[index - 8] ^ words[index - 14] ^ words[index - 16], 1)
            }
            mix(words, into: &state)
        }
        return state.map { word in
            let hex = String(word, radix: 16)
            return String(repeating: "0", count: 8 - hex.utf8.count) + hex
        }.joined()
    }

    private static func mix(_ words: [UInt32], into state: inout [UInt32]) {
        var a = state[0]
        var b = state[1]
        var c = state[2]
        var d = state[3]
        var e = state[4]
        for (index, word) in words.enumerated() {
            let (chosen, constant): (UInt32, UInt32) =
                switch index {
                case ..<20: (b & c | ~b & d, 0x5A82_7999)
                case ..<40: (b ^ c ^ d, 0x6ED9_EBA1)
                case ..<60: (b & c | b & d | c & d, 0x8F1B_BCDC)
                default: (b ^ c ^ d, 0xCA62_C1D6)
                }
            let next = rotated(a, 5) &+ chosen &+ e &+ constant &+ word
            e = d
            d = c
            c = rotated(b, 30)
            b = a
            a = next
        }
        for (index, value) in [a, b, c, d, e].enumerated() { state[index] &+= value }
    }

    private static func rotated(_ word: UInt32, _ count: UInt32) -> UInt32 {
        word << count | word >> (32 - count)
    }
}
