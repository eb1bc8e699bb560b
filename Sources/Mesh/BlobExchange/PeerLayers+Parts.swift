// A big blob in parts, from holders that have it and from nodes that fetch it at the same time.
import BlobStore
import Digests
import Gossip
import HTTPMessages
import HTTPTypes
import Logging
import NodeState
import PeerConnections
import RPC
import Reports
import Transport

extension PeerLayers {
    /// Blobs of fewer bytes come from one holder, in order.
    package static let splitBytesMin: Int64 = 16 << 20
    /// Holders of a whole blob that are used at once.
    static let sourcesMax = 4

    enum PartsEnd {
        case whole
        /// Nobody says what the parts are, or another has what was received and gets nothing more: it is fetched in order.
        case unknown
        /// Nobody gives the rest; `cutOff`: the link to one who may have it broke.
        case left(cutOff: (any Error)?)
        /// All parts were what it said, and the blob is not.
        case wrong(claimer: Holder)
    }

    func fetchParts(
        _ digest: BlobDigest, _ parts: BlobParts, from holders: [Holder],
        _ report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> PartsEnd {
        var patience = PartialBlobTimeout()
        let end: PartsEnd? = try await inTurn(digest, parts.size) {
            guard let claim = try await claim(of: digest, size: parts.size, from: holders) else { return .unknown }
            guard let blob = try store.blobs.scattered(digest, parts) else {
                return store.blobs.isStill(digest, after: &patience) ? .unknown : nil
            }
            return try await fill(blob, as: claim, from: holders, report)
        }
        return end ?? .whole
    }

    private typealias Claim = (holder: Holder, lines: Body)

    private func fill(
        _ blob: ScatteredBlob, as claim: Claim, from holders: [Holder],
        _ report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> PartsEnd {
        var lines = ClaimedDigests(claim.lines, count: blob.parts.count)
        let known = try await check(blob, &lines)
        let fetch = PartsFetch(blob, claimer: claim.holder, name: links.system.name)
        for digest in known { fetch.learn(digest) }
        arriving.begin(fetch)
        defer { arriving.end(fetch) }
        try await run(fetch, lines, holders, report)
        guard fetch.isComplete else { return .left(cutOff: fetch.cutOff) }
        do {
            try await withTaskExecutorPreference(threads) { try blob.finish() }
        } catch StoreError.corrupt {
            logger.info(
                "assembled parts do not match the blob digest",
                metadata: ["blob": "\(blob.digest)", "peer": "\(claim.holder.name)"])
            return .wrong(claimer: claim.holder)
        }
        cut.drop(blob.digest)
        for holder in fetch.doubtedHolders {
            distrust.note(.wrongBytes, of: holder.name, "a part of \(blob.digest) was corrupt")
        }
        return .whole
    }

    // MARK: What the parts are

    /// The first holder that says what the parts are; nil when none of them knows how.
    private func claim(of digest: BlobDigest, size: Int64, from holders: [Holder]) async throws -> Claim? {
        let time = PeerTimeouts.questionTimeMax + .seconds(size / PeerTimeouts.hashedBytesPerSecondMin)
        for holder in holders {
            do {
                let head = HTTPRequest.peer(.get, PeerPath.partDigests(digest))
                let (answer, body) = try await links.stream(to: holder.address).exchange(head, deadline: time)
                if answer.status == .ok { return (holder, body) }
                body.abandon()
            } catch {
                try Task.checkCancellation()
                logger.debug("failed to get part digests", metadata: ["peer": "\(holder.name)", "reason": "\(error)"])
            }
        }
        return nil
    }

    /// What an earlier fetch left is kept where it is what the holder says. The digests that were needed for that.
    private func check(_ blob: ScatteredBlob, _ lines: inout ClaimedDigests) async throws -> [BlobDigest] {
        var digests: [BlobDigest] = []
        while digests.count < blob.foundCount, let digest = try? await lines.next() { digests.append(digest) }
        try Task.checkCancellation()
        let known = digests
        try await withTaskExecutorPreference(threads) {
            for (part, digest) in known.enumerated() { try blob.check(part, is: digest) }
        }
        return digests
    }
}
