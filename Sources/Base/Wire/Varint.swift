// Varints (unsigned LEB128): seven bits a byte, the lowest first, with the high bit set in all bytes but the last.

/// Which encodings a reader accepts. Every rule rejects more than ten bytes.
@usableFromInline package enum VarintRule: Sendable {
    /// Only the shortest encoding of a 64-bit value, so that a value has one encoding.
    case canonical
    /// Also trailing zero groups, such as `80 00` for 0.
    case padded
    /// Also bits beyond the 64th, which are dropped, as Protocol Buffers' parsers do.
    case truncating
}

extension [UInt8] {
    /// Appends the shortest encoding.
    @inlinable package mutating func append(varint value: UInt64) {
        var rest = value
        while rest >= 0x80 {
            append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        append(UInt8(truncatingIfNeeded: rest))
    }

    /// Appends the length of `content` as a varint, then `content`.
    @inlinable package mutating func append(lengthPrefixed content: some Collection<UInt8>) {
        append(varint: UInt64(content.count))
        append(contentsOf: content)
    }
}

extension UInt64 {
    /// The number of bytes in the shortest encoding.
    @inlinable package var varintCount: Int { Swift.max((64 - leadingZeroBitCount + 6) / 7, 1) }
}

extension Int64 {
    /// Maps 0, -1, 1, -2, … to 0, 1, 2, 3, …, so that small values of either sign have short varints.
    @inlinable package var zigzag: UInt64 { UInt64(bitPattern: (self << 1) ^ (self >> 63)) }

    @inlinable package init(zigzag value: UInt64) {
        self = Int64(bitPattern: value >> 1) ^ -Int64(bitPattern: value & 1)
    }
}
