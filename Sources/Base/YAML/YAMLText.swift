// How YAML is spelled: the encodings of a file, and the words for booleans.

package enum YAMLText {
    /// UTF-8, or UTF-16 after a byte order mark, as Windows PowerShell writes it. The mark stays; nil for other bytes.
    package static func decode(_ bytes: [UInt8]) -> String? {
        let isBigEndian = bytes.starts(with: [0xFE, 0xFF])
        guard isBigEndian || bytes.starts(with: [0xFF, 0xFE]) else { return String(validating: bytes, as: UTF8.self) }
        guard bytes.count.isMultiple(of: 2) else { return nil }
        let units = stride(from: 0, to: bytes.count, by: 2).map { index in
            let unit = UInt16(bytes[index]) << 8 | UInt16(bytes[index + 1])
            return isBigEndian ? unit : unit.byteSwapped
        }
        return String(validating: units, as: UTF16.self)
    }

    /// The booleans of YAML 1.1, in any case.
    package static func bool(_ text: String) -> Bool? {
        switch text.lowercased() {
        case "true", "yes", "y", "on": true
        case "false", "no", "n", "off": false
        default: nil
        }
    }
}
