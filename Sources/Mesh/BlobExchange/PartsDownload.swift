// Downloads the parts of one large blob from several nodes at once.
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
import Transport

/// `PartsDownload` takes parts from the holders of a blob, and from nodes that fetch it at the same time. Each part is
/// checked against its digest before it is written, and a source that fails does not end the download.
struct PartsDownload {
    typealias Holder = PeerLayers.Holder

    /// A source without work is checked again after this pause.
    private static let idlePause = Duration.milliseconds(20)
    /// A fetcher is asked for its parts at this interval.
    private static let fetcherInterval = Duration.milliseconds(100)
    /// A holder is asked for the other fetchers at this interval.
    private static let fetchersInterval = Duration.milliseconds(250)
    /// A holder is asked for this many parts at once, so that one arrives while another is checked.
    private static let wholeAsksMax = 2

    private enum News {
        case gaveAll
        case named([String], by: Holder)
        case met(Holder, Int)
        case nothing
    }

    let fetch: PartsFetch
    let links: PeerLinks
    let threads: BlockingThreads
    let nodes: @Sendable () -> [Holder]
    let beliefs: any ContentLocator
    let distrust: PeerPenalties
    let cut: CutParts
    let fetched: ByteCounter
    let logger: Logger
    let report: @Sendable (BuildEvent) -> Void

    /// Takes parts until the blob is whole or nobody gives more.
    func run(_ lines: ClaimedDigests, _ holders: [Holder]) async throws {
        // The other fetchers must be known before the first part is chosen.
        let first = await names(by: fetch.claimer)
        try await withThrowingTaskGroup(of: News.self) { group in
            group.addTask { await read(lines) }
            var givers = 0
            func give(_ holder: Holder, _ source: Int) {
                givers += 1
                group.addTask {
                    try await giveAll(source, holder)
                    return .gaveAll
                }
            }
            func meet(_ names: [String], by holder: Holder) {
                let known = nodes()
                let distrusted = distrust.peers
                for name in fetch.meet(names, own: PeerIdentity.certified(links.system.name)) {
                    guard let fetcher = known.first(where: { $0.name == name }), !holders.contains(fetcher),
                        !distrusted.contains(name)
                    else {
                        fetch.rest(name)
                        continue
                    }
                    group.addTask { await greet(fetcher) }
                }
                group.addTask {
                    try await Task.sleep(for: Self.fetchersInterval)
                    return .named(await self.names(by: holder), by: holder)
                }
            }
            for holder in holders {
                let source = fetch.add(isWhole: true)
                for _ in 0..<Self.wholeAsksMax { give(holder, source) }
            }
            for holder in holders { meet(holder == fetch.claimer ? first : [], by: holder) }
            // A request for a part that has arrived from another source is not awaited.
            while givers > 0, !fetch.isComplete, let news = try await group.next() {
                switch news {
                case .gaveAll: givers -= 1
                case .named(let names, let holder): meet(names, by: holder)
                case .met(let fetcher, let source):
                    give(fetcher, source)
                    group.addTask { await watch(source, fetcher) }
                case .nothing: break
                }
            }
            group.cancelAll()
        }
    }

    private func read(_ lines: ClaimedDigests) async -> News {
        var lines = lines
        while let digest = try? await lines.next() { fetch.learn(digest) }
        fetch.endDigests()
        return .nothing
    }

    /// Returns the nodes that fetch the blob from the holder. The request adds this node to them.
    private func names(by holder: Holder) async -> [String] {
        await PartsAnswer.ask(holder, fetch.blob.digest, fetch.blob.parts, over: links)?.nodes ?? []
    }

    private func greet(_ fetcher: Holder) async -> News {
        guard let answer = await PartsAnswer.ask(fetcher, fetch.blob.digest, fetch.blob.parts, over: links) else {
            fetch.rest(fetcher.name)
            return .nothing
        }
        let source = fetch.add(isWhole: false)
        fetch.learn(source, answer)
        return .met(fetcher, source)
    }

    /// Polls which parts a fetcher has.
    private func watch(_ source: Int, _ fetcher: Holder) async -> News {
        while (try? await Task.sleep(for: Self.fetcherInterval)) != nil {
            guard let answer = await PartsAnswer.ask(fetcher, fetch.blob.digest, fetch.blob.parts, over: links) else {
                fetch.fail(source)
                fetch.rest(fetcher.name)
                break
            }
            fetch.learn(source, answer)
        }
        return .nothing
    }

    // MARK: One source

    /// Takes parts from one source until there are none to take, or it fails.
    private func giveAll(_ source: Int, _ holder: Holder) async throws {
        do {
            try await give(source, holder)
        } catch let error as Unwritable {
            throw error.reason
        } catch {
            try Task.checkCancellation()
            let held = HeldDigest(blob: fetch.blob.digest)
            if error is NotThere, fetch.isWhole(source) { beliefs.note(held, wasAt: holder.name, false) }
            fetch.fail(source)
            if PeerLayers.isLostLink(error) { fetch.noteCutOff(error) }
            if case TransportFailure.slow = error {
                distrust.note(.slow, of: holder.name, "a part of \(fetch.blob.digest)")
            }
            logger.info("download from a peer failed", metadata: ["peer": "\(holder.name)", "reason": "\(error)"])
        }
    }

    /// A part could not be written here, which is not the source's fault.
    private struct Unwritable: Error {
        let reason: any Error
    }

    private func give(_ source: Int, _ holder: Holder) async throws {
        let connection = try await links.stream(to: holder.address)
        while true {
            switch fetch.work(for: source) {
            case .done: return
            case .wait: try await Task.sleep(for: Self.idlePause)
            case .fetch(let part, let range):
                try await take(part, range, holder, over: connection)
                guard let byteCount = fetch.finish(part, from: source) else { continue }
                fetched.add(Int64(range.count))
                let transfer = Transfer(.pull, subject: holder.name, blob: fetch.blob.digest)
                report(.transferred(transfer, byteCount: byteCount, total: fetch.blob.parts.size))
            }
        }
    }

    /// Gets a part and writes it. Throws when it is not there, or is not what it should be.
    private func take(_ part: Int, _ range: Range<Int64>, _ holder: Holder, over connection: PeerConnection)
        async throws
    {
        let digest = fetch.blob.digest
        let begun = cut.take(part, fetch.blob.digest)
        // The kept beginning may be corrupt and from another source, so the second attempt requests the whole part.
        for kept in begun.isEmpty ? [[]] : [begun, []] {
            var bytes = kept
            do {
                try await receive(range, of: digest, into: &bytes, over: connection)
            } catch {
                cut.keep(bytes, of: part, digest)
                throw error
            }
            if try await put(bytes, part) { return }
        }
        fetch.doubt(holder)
        throw TransientNodeError("part \(part) of \(digest) does not match the digest from \(fetch.claimer.name)")
    }

    private func put(_ bytes: [UInt8], _ part: Int) async throws -> Bool {
        let expected = try await fetch.digest(of: part)
        return try await withTaskExecutorPreference(threads) {
            do { return try fetch.blob.put(bytes, as: part, expecting: expected) } catch {
                throw Unwritable(reason: error)
            }
        }
    }

    /// Appends the rest of the range to `bytes`.
    private func receive(
        _ range: Range<Int64>, of digest: BlobDigest, into bytes: inout [UInt8], over connection: PeerConnection
    ) async throws {
        guard bytes.count < range.count else { return }
        var head = HTTPRequest.peer(.get, PeerPath.blob(digest))
        head.headerFields[.range] = "bytes=\(range.lowerBound + Int64(bytes.count))-\(range.upperBound - 1)"
        let (answer, body) = try await connection.request(head, pace: PeerTimeouts.bytes)
        defer { body.abandon() }
        guard answer.status == .partialContent else { throw NotThere() }
        bytes.reserveCapacity(range.count)
        while bytes.count < range.count, let piece = try await body.next() { bytes += piece }
        guard bytes.count == range.count else {
            throw TransientNodeError("received \(bytes.count) bytes, expected \(range.count)")
        }
    }
}

extension PartsAnswer {
    /// Returns nil if the node neither has nor fetches the blob, does not support the request, or was not reached.
    static func ask(
        _ holder: PeerLayers.Holder, _ digest: BlobDigest, _ parts: BlobParts, over links: PeerLinks
    ) async -> PartsAnswer? {
        do {
            let head = HTTPRequest.peer(.get, PeerPath.parts(digest))
            let (answer, body) = try await links.stream(to: holder.address).request(
                head, deadline: PeerTimeouts.questionTimeMax)
            defer { body.abandon() }
            guard answer.status == .ok else { return nil }
            let text = String(decoding: try await body.bytes(atMost: PartsAnswer.bytesMax), as: UTF8.self)
            return PartsAnswer(text, count: parts.count)
        } catch { return nil }
    }
}

/// The holder does not have the blob, or not that part of it.
struct NotThere: Error, CustomStringConvertible {
    var description: String { "blob not found on the peer" }
}
