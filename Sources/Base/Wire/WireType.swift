// Field keys of Protocol Buffers' wire format, which node messages and etcd share: a varint of `tag << 3 | type`.

/// How a field's value is encoded. The two of fixed width are only ever skipped.
@usableFromInline package enum WireType: UInt8, Sendable {
    case varint = 0
    case fixed64 = 1
    case lengthPrefixed = 2
    case fixed32 = 5
}

extension [UInt8] {
    @inlinable package mutating func append(key tag: UInt64, _ type: WireType) {
        append(varint: tag << 3 | UInt64(type.rawValue))
    }
}

extension ByteReader {
    @inlinable package mutating func key() throws(WireError) -> (tag: UInt64, type: WireType) {
        let key = try varint()
        guard let type = WireType(rawValue: UInt8(truncatingIfNeeded: key & 7)) else { throw .malformed }
        return (key >> 3, type)
    }

    /// Moves past the value of a field whose key was just read.
    @inlinable package mutating func skip(_ type: WireType) throws(WireError) {
        switch type {
        case .varint: _ = try varint()
        case .fixed64: _ = try range(count: 8)
        case .lengthPrefixed: _ = try lengthPrefixed()
        case .fixed32: _ = try range(count: 4)
        }
    }
}
