// Defines the format in which a node lists the digests of a blob's parts.
package import Digests

/// The list has one line for each part, in order, with the hexadecimal digits of its digest. All lines have the same
/// length.
package enum PartLines {
    /// Bytes of a line: the digits of a digest, and its end.
    package static let lineBytes = 65

    package static func bytes(of digests: some Sequence<BlobDigest>) -> [UInt8] {
        digests.flatMap { Array($0.hex.utf8) + [UInt8(ascii: "\n")] }
    }

    /// Nil when `line` is anything else than a digest and the line's end.
    package static func digest(_ line: ArraySlice<UInt8>) -> BlobDigest? {
        guard line.count == lineBytes, line.last == UInt8(ascii: "\n") else { return nil }
        return BlobDigest(hex: String(decoding: line.dropLast(), as: UTF8.self))
    }
}
