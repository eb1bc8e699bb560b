// One blob from its holders: a big one in parts, any other in order.
import BlobStore
import Digests
import Gossip
import HTTPMessages
import HTTPTypes
import Linux
import MeshProtocol
import NodeState
import PeerConnections
import Reports
import Transport

extension PeerLayers {
    /// The holder, and for a big blob others that have the very same bytes at hand: none of another zone where one of the
    /// own has them.
    func sources(of blob: BlobDigest, size: Int64, beside holder: Holder) async -> [Holder] {
        guard size >= Self.splitBytesMin else { return [holder] }
        let (all, distrusted) = (nodes(), distrust.peers)
        let others = await beliefs.holders(of: HeldDigest(blob: blob)).compactMap { name in
            all.first { $0.name == name && name != holder.name && !distrusted.contains(name) }
        }.filter { !$0.isFar || holder.isFar }
        return Array(([holder] + others).prefix(Self.sourcesMax))
    }

    /// Fetches a blob, with what an earlier try left: a big one in parts from all holders and from those who fetch it, too,
    /// if there are several; otherwise in order from the first, which is also asked alone for what the others did not give.
    /// False when that does not give it; throws `NotThere` when it does not have it, and when its link broke.
    func fetch(
        _ digest: BlobDigest, size: Int64, from holders: [Holder], isWhole: Bool = false,
        _ report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> Bool {
        guard let holder = holders.first else { return true }
        guard size >= Self.splitBytesMin, !isWhole, let parts = BlobParts(size: size) else {
            return try await fetchInOrder(digest, size: size, from: holder, report)
        }
        if holders.count == 1, let isHere = try await fetchAlone(digest, parts, from: holder, report) { return isHere }
        var cutOff: (any Error)?
        for sources in holders.count > 1 ? [holders, [holder]] : [holders] {
            switch try await fetchParts(digest, parts, from: sources, report) {
            case .whole: return true
            case .left(let error): cutOff = error
            case .unknown: return try await fetchInOrder(digest, size: size, from: holder, report)
            case .wrong(let claimer):
                guard try await fetchInOrder(digest, size: size, from: holder, report) else { return false }
                // The bytes are right: what was said of their parts was not.
                distrust.note(.wrongBytes, of: claimer.name, "wrong digests for the parts of \(digest)")
                return true
            }
        }
        if let cutOff { throw cutOff }
        return false
    }

    func fetchInOrder(
        _ digest: BlobDigest, size: Int64, from holder: Holder, _ report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> Bool {
        var patience = PartialBlobTimeout()
        let isHere: Bool? = try await inTurn(digest, size) {
            let free = try store.blobs.partial(digest, size: size, after: &patience)
            guard let box = free.map(PeerPartial.init) else { return nil }
            if box.partial.offset < size {
                guard try await fetchRest(digest, size: size, from: holder, into: box, report) else { return false }
            }
            try box.partial.finish()
            return true
        }
        return isHere ?? true
    }

    private func fetchRest(
        _ digest: BlobDigest, size: Int64, from holder: Holder, into box: PeerPartial,
        _ report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> Bool {
        let connection = try await links.stream(to: holder.address)
        var head = HTTPRequest.peer(.get, PeerPath.blob(digest))
        if box.partial.offset > 0 { head.headerFields[.range] = "bytes=\(box.partial.offset)-" }
        let (answer, body) = try await connection.exchange(head, pace: PeerTimeouts.bytes)
        guard answer.status != .notFound else { throw NotThere() }
        guard answer.status == .ok || answer.status == .partialContent else { return false }
        let transfer = Transfer(.pull, subject: holder.name, blob: digest)
        let start = box.partial.offset
        defer { note(fetched: box.partial.offset - start) }
        while let piece = try await body.next() {
            try box.partial.append(piece)
            report(.transferred(transfer, byteCount: box.partial.offset, total: size))
        }
        return true
    }

    /// Between two looks at what another has of a blob.
    private static let otherInterval = Duration.milliseconds(100)

    /// Runs `fetch` in a turn, and again when it gives nil: another process or task has what was received of the blob. That is
    /// awaited without a turn, so that one who is stopped keeps nobody else's blobs away. Nil when the blob is here, perhaps
    /// because the other fetched it.
    func inTurn<End: Sendable>(
        _ digest: BlobDigest, _ size: Int64, _ fetch: () async throws -> End?
    ) async throws -> End? {
        while try await threads.run({ try store.blobs.verifiedSize(digest) }) != size {
            // What comes to this process in parts has an end, however seldom one is written.
            if arriving.answer(digest) == nil {
                guard let end = try await turns.run("", fetch) else {
                    throw TransientNodeError("the fetch queue is full (\(SlotQueue.waitersMax) layers)")
                }
                if let end { return end }
            }
            try await Task.sleep(for: Self.otherInterval)
        }
        return nil
    }
}

/// A download that grows while its pieces come.
// Safety: one task uses it at a time.
private final class PeerPartial: @unchecked Sendable {
    let partial: PartialBlob

    init(_ partial: PartialBlob) { self.partial = partial }
}
