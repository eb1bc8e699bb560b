// The rules by which DER is stricter than BER (X.690, sections 10 and 11): libcrypto's parsers accept BER.

/// A certificate must have one encoding only, or its holder could change its fingerprint.
enum DER {
    /// Levels of nesting; a certificate request has 7.
    private static let depthMax = 32

    /// `[0]`, constructed: the version of a certificate, the attributes of a request.
    static let contextTag0: UInt8 = 0xA0

    private enum Tag {
        static let boolean: UInt8 = 0x01
        static let bitString: UInt8 = 0x03
        static let sequence: UInt8 = 0x30
        static let set: UInt8 = 0x31
        static let constructedBit: UInt8 = 0x20
        static let classBits: UInt8 = 0xC0
        static let numberBits: UInt8 = 0x1F
    }

    /// Whether `bytes` are exactly one value.
    static func isValid(_ bytes: [UInt8]) -> Bool {
        var rest = bytes[...]
        return skipValue(&rest, depth: 0) && rest.isEmpty
    }

    /// The first value, without what follows it.
    static func firstValue(of bytes: [UInt8]) -> [UInt8] {
        var rest = bytes[...]
        return takeValue(&rest) == nil ? bytes : bytes.dropLast(rest.count)
    }

    /// The first value without its tag and length.
    static func content(of bytes: [UInt8]) -> ArraySlice<UInt8>? {
        var rest = bytes[...]
        return takeValue(&rest)?.content
    }

    /// The tags of the fields in the signed part of a certificate or request.
    static func signedFieldTags(of bytes: [UInt8]) -> [UInt8] {
        guard var outer = content(of: bytes), var fields = takeValue(&outer)?.content else { return [] }
        var tags: [UInt8] = []
        while let field = takeValue(&fields) { tags.append(field.tag) }
        return tags
    }

    private static func skipValue(_ rest: inout ArraySlice<UInt8>, depth: Int) -> Bool {
        guard depth < depthMax, let (tag, content) = takeValue(&rest) else { return false }
        guard tag & Tag.constructedBit != 0 else { return isValidPrimitive(tag, content) }
        guard tag == Tag.sequence || tag & Tag.classBits != 0 || (tag == Tag.set && !content.isEmpty) else {
            return false
        }
        var members = content
        var previous: ArraySlice<UInt8> = []
        while !members.isEmpty {
            let start = members.startIndex
            guard skipValue(&members, depth: depth + 1) else { return false }
            let member = content[start..<members.startIndex]
            if tag == Tag.set, member.lexicographicallyPrecedes(previous) { return false }
            previous = member
        }
        return true
    }

    private static func isValidPrimitive(_ tag: UInt8, _ content: ArraySlice<UInt8>) -> Bool {
        switch tag {
        // Every BOOLEAN of X.509 is DEFAULT FALSE, and DER omits defaults.
        case Tag.boolean: return content == [0xFF]
        case Tag.bitString:
            guard let unused = content.first, unused < 8, let last = content.last else { return false }
            return content.count == 1 ? unused == 0 : last.trailingZeroBitCount >= unused
        default: return ![0, Tag.sequence & Tag.numberBits, Tag.set & Tag.numberBits].contains(tag)
        }
    }

    /// Nil unless the tag has one byte and the length is definite, minimal and within `rest`.
    private static func takeValue(_ rest: inout ArraySlice<UInt8>) -> (tag: UInt8, content: ArraySlice<UInt8>)? {
        guard let tag = rest.popFirst(), tag & Tag.numberBits != Tag.numberBits, let first = rest.popFirst() else {
            return nil
        }
        var length = Int(first)
        if first >= 0x80 {
            let count = Int(first & 0x7F)
            guard count <= min(4, rest.count), rest.first != 0 else { return nil }
            length = rest.prefix(count).reduce(0) { $0 << 8 | Int($1) }
            rest = rest.dropFirst(count)
            guard length >= 0x80 else { return nil }
        }
        guard length <= rest.count else { return nil }
        defer { rest = rest.dropFirst(length) }
        return (tag, rest.prefix(length))
    }
}
