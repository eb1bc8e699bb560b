// Encodes the values that the hash of an input record covers (Digests.md#input-records).
package import Digests

/// The hasher puts a length or count before every value of variable size, so two different sequences of one shape never
/// give the same bytes.
package struct InputHasher: Sendable {
    private var bytes: [UInt8] = []

    /// - Parameter kind: keeps hashes of different shapes apart.
    package init(_ kind: String) {
        bytes.reserveCapacity(512)
        add(kind)
    }

    /// Unsigned LEB128 of the two's complement.
    package mutating func add(_ number: some BinaryInteger) {
        var rest = UInt64(truncatingIfNeeded: number)
        while rest >= 0x80 {
            bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        bytes.append(UInt8(truncatingIfNeeded: rest))
    }

    package mutating func add(_ flag: Bool) { bytes.append(flag ? 1 : 0) }

    package mutating func add(_ text: String) {
        add(text.utf8.count)
        bytes.append(contentsOf: text.utf8)
    }

    package mutating func add(_ texts: [String]) {
        add(texts.count)
        for text in texts { add(text) }
    }

    package mutating func add(bytes value: [UInt8]) {
        add(value.count)
        bytes.append(contentsOf: value)
    }

    package mutating func add(optional text: String?) {
        add(text != nil)
        if let text { add(text) }
    }

    package mutating func add(_ digest: BlobDigest?) { add(bytes: digest?.rawBytes ?? []) }

    package func finish() -> BlobDigest { BlobDigest(of: bytes) }
}
