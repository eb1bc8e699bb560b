// What the parts of a blob are, as its holder says it: their digests in order, the digits of one in each line.
package import Digests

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
