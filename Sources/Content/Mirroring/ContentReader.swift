// Reads the contents of the files that a `TreeUpdate` lacks.
package import Layers
import Wire

/// The reader returns the requested contents one after the other, without separators. It rejects a request for an entry
/// that the listing does not have.
package final class ContentReader {
    static let pieceBytes = 128 << 10

    private let listing: TreeListing
    private let tree: TreeHandles
    private let buffer = FileBuffer()
    private var wanted: ArraySlice<Int> = []
    private var current: (file: OpenFile, left: Int64)?

    /// - Parameter request: `TreeUpdate.request`.
    package init(_ listing: TreeListing, at root: Directory, request: [UInt8]) throws {
        self.listing = listing
        tree = TreeHandles(listing, at: root)
        var reader = ByteReader(request[...], varints: .canonical)
        var index = 0
        while !reader.isAtEnd {
            let distance: Int = try reader.number()
            guard (1..<listing.entries.count - index).contains(distance) else { throw MirrorError.malformed }
            index += distance
            wanted.append(index)
        }
    }

    /// - Parameter indices: ascending.
    static func request(for indices: ArraySlice<Int>) -> [UInt8] {
        var bytes: [UInt8] = []
        for (index, before) in zip(indices, [0] + indices) { bytes.append(varint: UInt64(index - before)) }
        return bytes
    }

    /// Nil at the end.
    package func next() throws -> [UInt8]? {
        var piece: [UInt8] = []
        while piece.count < Self.pieceBytes, let (file, left) = try openFile() {
            let count = try buffer.read(file, atMost: left, into: &piece)
            guard count > 0 else { throw MirrorError("a file changed while it was being sent") }
            current = Int64(count) < left ? (file, left - Int64(count)) : nil
        }
        return piece.isEmpty ? nil : piece
    }

    private func openFile() throws -> (file: OpenFile, left: Int64)? {
        if let current { return current }
        guard let index = wanted.popFirst() else { return nil }
        guard let file = try tree.file(index) else { throw MirrorError("a file changed while it was being sent") }
        return (file, listing.size(of: index))
    }
}
