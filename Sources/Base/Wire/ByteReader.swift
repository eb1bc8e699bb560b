// Reads bytes, varints and length-prefixed ranges from untrusted input, never past its end.

@usableFromInline package enum WireError: Error, Sendable {
    /// The input ends inside a value.
    case truncated
    /// A varint breaks the reader's rule, or a field has an unknown wire type.
    case malformed
}

/// Positions and ranges are indices of the input. No input makes it trap, and it copies nothing.
@usableFromInline package struct ByteReader: Sendable {
    @usableFromInline let bytes: ArraySlice<UInt8>
    @usableFromInline let rule: VarintRule
    @usableFromInline var position: Int
    @usableFromInline var end: Int

    @inlinable package init(_ bytes: ArraySlice<UInt8>, varints rule: VarintRule) {
        self.bytes = bytes
        self.rule = rule
        position = bytes.startIndex
        end = bytes.endIndex
    }

    /// A reader of `range`, which a reader of the same input returned.
    @inlinable package func reader(of range: Range<Int>) -> ByteReader {
        var inner = self
        inner.position = range.lowerBound
        inner.end = range.upperBound
        return inner
    }

    @inlinable package subscript(range: Range<Int>) -> ArraySlice<UInt8> { bytes[range] }

    @inlinable package var isAtEnd: Bool { position == end }

    /// The index of the next byte.
    @inlinable package var offset: Int { position }

    /// Goes back to an earlier `offset`.
    @inlinable package mutating func rewind(to offset: Int) {
        precondition(offset >= bytes.startIndex && offset <= position, "a reader rewinds to where it has been")
        position = offset
    }

    @inlinable package mutating func byte() throws(WireError) -> UInt8 {
        guard position < end else { throw .truncated }
        defer { position += 1 }
        return bytes[position]
    }

    @inlinable package mutating func varint() throws(WireError) -> UInt64 {
        var value: UInt64 = 0
        for shift in stride(from: UInt64(0), to: 64, by: 7) {
            let byte = try byte()
            guard shift < 63 || byte <= 1 || rule == .truncating else { break }
            value |= UInt64(byte & 0x7f) << shift
            guard byte < 0x80 else { continue }
            guard byte != 0 || shift == 0 || rule != .canonical else { break }
            return value
        }
        throw .malformed
    }

    /// Moves past the next `count` bytes.
    @inlinable package mutating func range(count: UInt64) throws(WireError) -> Range<Int> {
        guard count <= UInt64(end - position) else { throw .truncated }
        let start = position
        position += Int(count)
        return start..<position
    }

    /// Moves past a varint and that many bytes.
    @inlinable package mutating func lengthPrefixed() throws(WireError) -> Range<Int> {
        try range(count: try varint())
    }
}
