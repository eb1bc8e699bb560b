// The digests of a blob's parts as a holder says them, line by line.
import BlobStore
import Digests
import HTTPMessages
import NodeState

struct ClaimedDigests: Sendable {
    private let body: Body
    private var left: Int
    private var unread: ArraySlice<UInt8> = []

    init(_ body: Body, count: Int) {
        self.body = body
        left = count
    }

    /// Nil at the end.
    mutating func next() async throws -> BlobDigest? {
        guard left > 0 else { return nil }
        while unread.count < PartLines.lineBytes {
            guard let piece = try await body.next() else { return nil }
            unread += piece
        }
        let line = unread.prefix(PartLines.lineBytes)
        unread = unread.dropFirst(PartLines.lineBytes)
        guard let digest = PartLines.digest(line) else {
            throw TransientNodeError("invalid digest in the list of parts")
        }
        left -= 1
        return digest
    }
}
