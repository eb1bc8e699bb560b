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

    package mutating func time() throws -> FileTime {
        FileTime(seconds: Int64(zigzag: try varint()), nanoseconds: try number())
    }
}

extension [UInt8] {
    package mutating func append(time: FileTime) {
        append(varint: time.seconds.zigzag)
        append(varint: UInt64(time.nanoseconds))
    }
}
