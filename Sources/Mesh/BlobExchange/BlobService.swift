// Blobs of the store for peers: layers whole or from an offset, files of contexts many at a time.
package import BlobStore
import Digests
import HTTPMessages
import HTTPTypes
import Layers
package import Linux
import PeerConnections
import SystemPackage

package struct BlobService: Sendable {
    let store: Store
    private let threads: BlockingThreads
    let arriving: ArrivingBlobs
    let digests: PartDigests
    let fetchers = FetchersAsking()
    package let given = GivenBlobs()

    /// Bytes of a list of wanted files.
    private static let listBytesMax = 8 << 20
    /// Bytes of one blob that is taken.
    private static let blobBytesMax: Int64 = 64 << 30

    /// - Parameter arriving: what this node is fetching in parts.
    package init(store: Store, threads: BlockingThreads, arriving: ArrivingBlobs) {
        self.store = store
        self.threads = threads
        self.arriving = arriving
        digests = PartDigests(store.blobs, threads)
    }

    private static func digest(_ path: String) -> BlobDigest? { BlobDigest(path.dropFirst(PeerPath.blobs.count)) }

    func send(_ path: String, _ request: ServedRequest) -> ServedResponse {
        guard let digest = Self.digest(path) else { return .text(.badRequest, "invalid blob path \(path)") }
        guard let size = store.blobs.size(digest), let file = try? store.blobs.open(digest) else {
            return sendArrived(of: digest, request)
        }
        let close: @Sendable () -> Void = { try? file.close() }
        guard let range = Self.range(request.head, of: size) else {
            close()
            return .text(.rangeNotSatisfiable, "\(digest) has \(size) bytes")
        }
        var head = HTTPResponse(status: request.head.headerFields[.range] == nil ? .ok : .partialContent)
        head.headerFields[.weftSize] = String(size)
        let part = FilePart(
            descriptor: file.rawValue, offset: range.lowerBound, count: range.upperBound - range.lowerBound,
            close: close)
        return given.counted(ServedResponse(head, body: .file(part)))
    }

    /// `bytes=N-` or `bytes=N-M`; all without it; nil for any other form, and for what is not there.
    static func range(_ head: HTTPRequest, of size: Int64) -> Range<Int64>? {
        guard let text = head.headerFields[.range] else { return 0..<size }
        guard text.hasPrefix("bytes=") else { return nil }
        let words = text.dropFirst(6).split(separator: "-", omittingEmptySubsequences: false)
        guard words.count == 2, let first = Int64(words[0]), (0...size).contains(first) else { return nil }
        if words[1].isEmpty { return first..<size }
        guard let last = Int64(words[1]), (first..<size).contains(last) else { return nil }
        return first..<last + 1
    }

    /// - Parameter sender: nil for a peer that may read everything. Any other proves with the bytes that it may read the blob.
    func take(_ path: String, _ request: ServedRequest, from sender: ScopeAccess.Reader?) async -> ServedResponse {
        guard let digest = Self.digest(path) else { return .text(.badRequest, "invalid blob path \(path)") }
        guard let size = request.head.headerFields[.weftSize].flatMap({ Int64($0) }),
            (0...Self.blobBytesMax).contains(size)
        else { return .text(.unprocessableContent, "blob size must be at most \(Self.blobBytesMax) bytes") }
        return await withTaskExecutorPreference(threads) {
            do {
                let hold = try store.pins.hold([.blob(digest)])
                defer { withExtendedLifetime(hold) {} }
                if sender == nil, try store.blobs.verifiedSize(digest) == size {
                    // An early answer closes the stream, which released clients take for a failed upload.
                    var left = size
                    while left >= 0, let piece = try await request.body.next() { left -= Int64(piece.count) }
                    return .text(.ok, "blob already exists")
                }
                let writer = WriterBox(try store.blobs.begin(expecting: digest, size: size))
                while let piece = try await request.body.next() {
                    await store.evictor?.makeSpace(for: Int64(piece.count))
                    try writer.writer.append(piece)
                }
                _ = try writer.writer.finish()
                sender?.grant([digest])
                return .text(.created, "taken")
            } catch { return Self.refusal(error) }
        }
    }

    func takeFiles(_ request: ServedRequest, from sender: ScopeAccess.Reader?) async -> ServedResponse {
        await withTaskExecutorPreference(threads) {
            var proved: [BlobDigest] = []
            // Other builds of the sender wait for these grants, and give up if none comes for a while.
            func grant() { sender?.grant(exchange(&proved, with: [])) }
            defer { grant() }
            do {
                let count = try await FileFrames.read(
                    request.body, into: store, progress: { _ in grant() },
                    onProof: sender == nil ? nil : { proved.append($0) })
                return .text(.created, "\(count) files")
            } catch { return Self.refusal(error) }
        }
    }

    /// The body names what is wanted, a digest in each line; what is not here is left out.
    func sendFiles(_ request: ServedRequest) async -> ServedResponse {
        let wanted: [BlobDigest]
        do {
            let list = try await request.body.bytes(atMost: Self.listBytesMax)
            wanted = String(decoding: list, as: UTF8.self).split(separator: "\n").compactMap { BlobDigest($0) }
        } catch { return .text(.contentTooLarge, "\(error)") }
        return ServedResponse(
            HTTPResponse(status: .ok),
            body: .stream(length: nil) { [self] body in
                try await withTaskExecutorPreference(threads) { try await send(wanted, into: body) }
            })
    }

    private func send(_ wanted: [BlobDigest], into body: Body) async throws {
        var frames = FileFrames()
        var piece = [UInt8]()
        func flush() async throws {
            let bytes = try frames.encode(piece)
            let began = ContinuousClock.now
            try await given.counting(Int64(bytes.count)) { try await body.write(bytes) }
            frames.noteWait(began.duration(to: .now))
            piece.removeAll(keepingCapacity: true)
        }
        for digest in wanted {
            guard let size = store.blobs.size(digest), let blob = try? OwnedBlob(store.blobs.open(digest)) else {
                continue
            }
            piece += FileStream.Head(digest: digest, byteCount: size).bytes
            var offset: Int64 = 0
            repeat {
                let bytes = try blob.read(offset, Int(min(size - offset, Int64(FileFrames.pieceBytes))))
                guard !bytes.isEmpty || size == 0 else {
                    throw StoreError.wrongSize(of: "blob \(digest)", expected: size, actual: offset)
                }
                offset += Int64(bytes.count)
                piece += bytes
                if piece.count >= FileFrames.pieceBytes { try await flush() }
            } while offset < size
        }
        try await flush()
    }

    private static func refusal(_ error: any Error) -> ServedResponse {
        switch error {
        case let error as StoreError where error.isDiskFull: .text(.init(code: 507), "\(error)")
        case is StoreError, is FileStreamReader.Refusal, is LayerError, is Body.Failure:
            .text(.unprocessableContent, "\(error)")
        default: .text(.internalServerError, "\(error)")
        }
    }
}

/// A blob that grows while its pieces come.
// Safety: one task uses it, one call after the other.
private final class WriterBox: @unchecked Sendable {
    let writer: BlobWriter

    init(_ writer: BlobWriter) { self.writer = writer }
}
