// Downloads one blob from the nodes that hold it.
import BlobStore
import Digests
import Gossip
import HTTPMessages
import HTTPTypes
import Linux
import Logging
import MeshProtocol
import NodeState
import PeerConnections
import RPC
import Reports
import Synchronization
import Transport

/// `PeerBlobs` chooses between a download in order and one in parts, and limits how many run at once. A blob enters
/// the store only if it has its digest, and an interrupted download resumes.
struct PeerBlobs {
    typealias Holder = PeerLayers.Holder

    /// A blob that another process or task downloads is checked at this interval.
    private static let otherInterval = Duration.milliseconds(100)
    /// A single holder is asked for other fetchers at this interval.
    private static let aloneInterval = Duration.milliseconds(100)
    /// At most this many holders of a blob are used at once.
    private static let sourcesMax = 4

    private enum PartsEnd {
        case whole
        /// No holder lists the parts, or a stalled download holds the partial blob. It is fetched in order.
        case unknown
        /// No source sends the rest. `cutOff` is the error of a broken link to one that may have it.
        case left(cutOff: (any Error)?)
        /// All parts match the claimer's digests, but the blob does not match its own.
        case wrong(claimer: Holder)
    }

    let store: Store
    let links: PeerLinks
    let threads: BlockingThreads
    let nodes: @Sendable () -> [Holder]
    let beliefs: any ContentLocator
    let distrust: PeerPenalties
    /// A download needs a turn while it receives bytes.
    let turns: Admission
    let logger: Logger
    let arriving = ArrivingBlobs()
    let cut = CutParts()
    let fetched = ByteCounter()

    /// Returns the holder and, for a large blob, other nodes that store the same blob. Nodes of other zones are included only
    /// if the holder is in another zone.
    func sources(of blob: BlobDigest, size: Int64, beside holder: Holder) async -> [Holder] {
        guard size >= PeerLayers.splitBytesMin else { return [holder] }
        let all = nodes()
        let distrusted = distrust.peers
        let others = await beliefs.holders(of: HeldDigest(blob: blob)).compactMap { name in
            all.first { $0.name == name && name != holder.name && !distrusted.contains(name) }
        }.filter { !$0.isFar || holder.isFar }
        return Array(([holder] + others).prefix(Self.sourcesMax))
    }

    /// Fetches a blob, resuming an earlier attempt. A large blob with several holders or fetchers comes in parts, and the
    /// first holder is then asked alone for what is missing. Any other blob comes in order from the first holder.
    /// Returns false if that holder does not send it. Throws `NotThere` if it lacks the blob, or the error of a broken link.
    func fetch(
        _ digest: BlobDigest, size: Int64, from holders: [Holder], isWhole: Bool = false,
        _ report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> Bool {
        guard let holder = holders.first else { return true }
        guard size >= PeerLayers.splitBytesMin, !isWhole, let parts = BlobParts(size: size) else {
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
                // The bytes are right, so the digests of the parts were wrong.
                distrust.note(.wrongBytes, of: claimer.name, "wrong digests for the parts of \(digest)")
                return true
            }
        }
        if let cutOff { throw cutOff }
        return false
    }

    private func fetchInOrder(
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
        let (answer, body) = try await connection.request(head, pace: PeerTimeouts.bytes)
        guard answer.status != .notFound else { throw NotThere() }
        guard answer.status == .ok || answer.status == .partialContent else { return false }
        let transfer = Transfer(.pull, subject: holder.name, blob: digest)
        let start = box.partial.offset
        defer { fetched.add(box.partial.offset - start) }
        while let piece = try await body.next() {
            try box.partial.append(piece)
            report(.transferred(transfer, byteCount: box.partial.offset, total: size))
        }
        return true
    }

    /// Runs `fetch` in a turn, and again if it returns nil because another process or task holds the partial blob. The wait
    /// takes no turn, so a stalled process blocks no other blobs. Returns nil once the store has the blob.
    private func inTurn<End: Sendable>(
        _ digest: BlobDigest, _ size: Int64, _ fetch: () async throws -> End?
    ) async throws -> End? {
        while try await threads.run({ try store.blobs.verifiedSize(digest) }) != size {
            // A download in parts in this process always ends, however rarely it writes a part.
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

    // MARK: From one holder

    /// Fetches in order while no other node fetches the blob: parts cost more, and only help other fetchers.
    /// Returns false if the holder does not send it, and nil if the rest must be fetched in parts.
    private func fetchAlone(
        _ digest: BlobDigest, _ parts: BlobParts, from holder: Holder,
        _ report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> Bool? {
        // A download that began in parts continues in parts.
        guard !store.blobs.isScattered(digest, parts) else { return nil }
        guard let isShared = await others(who: digest, parts, holder) else {
            return try await fetchInOrder(digest, size: parts.size, from: holder, report)
        }
        guard !isShared else { return nil }
        return try await withThrowingTaskGroup(of: Bool?.self) { group in
            group.addTask { try await fetchInOrder(digest, size: parts.size, from: holder, report) }
            group.addTask {
                repeat {
                    try await Task.sleep(for: Self.aloneInterval)
                } while await others(who: digest, parts, holder) != true
                return nil
            }
            let end = try await group.next() ?? nil
            group.cancelAll()
            return end
        }
    }

    /// Returns whether other nodes fetch the blob, or nil if the holder does not say.
    private func others(who digest: BlobDigest, _ parts: BlobParts, _ holder: Holder) async -> Bool? {
        await PartsAnswer.ask(holder, digest, parts, over: links)?.nodes.contains {
            $0 != PeerIdentity.certified(links.system.name)
        }
    }

    // MARK: In parts

    private func fetchParts(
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
        try await PartsDownload(
            fetch: fetch, links: links, threads: threads, nodes: nodes, beliefs: beliefs, distrust: distrust, cut: cut,
            fetched: fetched, logger: logger, report: report
        ).run(lines, holders)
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

    /// Returns the first holder that sends the digests of the parts, or nil if none does.
    private func claim(of digest: BlobDigest, size: Int64, from holders: [Holder]) async throws -> Claim? {
        let time = PeerTimeouts.questionTimeMax + .seconds(size / PeerTimeouts.hashedBytesPerSecondMin)
        for holder in holders {
            do {
                let head = HTTPRequest.peer(.get, PeerPath.partDigests(digest))
                let (answer, body) = try await links.stream(to: holder.address).request(head, deadline: time)
                if answer.status == .ok { return (holder, body) }
                body.abandon()
            } catch {
                try Task.checkCancellation()
                logger.debug("failed to get part digests", metadata: ["peer": "\(holder.name)", "reason": "\(error)"])
            }
        }
        return nil
    }

    /// Keeps the parts of an earlier fetch that match the holder's digests, and returns the digests that it read.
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

/// `ByteCounter` sums the bytes that concurrent downloads receive.
final class ByteCounter: Sendable {
    private let count = Mutex<Int64>(0)

    var total: Int64 { count.withLock { $0 } }

    func add(_ byteCount: Int64) { count.withLock { $0 += byteCount } }
}

/// `PeerPartial` carries a partial blob across suspension points.
// Safety: one task uses it at a time.
private final class PeerPartial: @unchecked Sendable {
    let partial: PartialBlob

    init(_ partial: PartialBlob) { self.partial = partial }
}
