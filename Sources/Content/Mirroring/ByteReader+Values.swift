// Reads and writes the numbers, digests and times in the binary formats of listings, indexes and cache records.
package import Digests
package import Linux
package import Wire

extension ByteReader {
    package mutating func number<Value: FixedWidthInteger>() throws -> Value {
        guard let value = Value(exactly: try varint()) else { throw MirrorError.malformed }
        return value
    }

    /// With their count in front.
    package mutating func bytes() throws -> [UInt8] {
        let range = try lengthPrefixed()
        return Array(self[range])
    }

    package mutating func digest() throws -> BlobDigest {
        let range = try range(count: 32)
        guard let digest = BlobDigest(rawBytes: self[range]) else { throw MirrorError.malformed }
        return digest
    }

    /// Clamps the number far beyond any time or count, so that the sum of two cannot overflow.
    package mutating func signed() throws -> Int64 {
        Swift.min(Swift.max(Int64(zigzag: try varint()), -1 << 61), 1 << 61)
    }

    package mutating func list<Value>(_ read: (inout ByteReader) throws -> Value) throws -> [Value] {
        var values: [Value] = []
        for _ in 0..<(try number() as Int) { values.append(try read(&self)) }
        return values
    }

    package mutating func time() throws -> FileTime {
        FileTime(seconds: Int64(zigzag: try varint()), nanoseconds: try number())
    }
}

extension [UInt8] {
    package mutating func append(signed number: Int64) { append(varint: number.zigzag) }

    package mutating func append<Value>(list: [Value], _ write: (inout [UInt8], Value) -> Void) {
        append(varint: UInt64(list.count))
        for value in list { write(&self, value) }
    }

    package mutating func append(time: FileTime) {
        append(varint: time.seconds.zigzag)
        append(varint: UInt64(time.nanoseconds))
    }
}
