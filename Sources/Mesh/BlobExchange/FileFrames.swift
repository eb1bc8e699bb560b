// A `FileStream` in an HTTP body, compressed where the link is slower than the compressor (MeshInternals.md#data-transfer).

import BlobStore
import Digests
import HTTPMessages
import Layers

/// The sender compresses in the time that it would otherwise wait for the link: waiting earns credit, and compressing spends it.
struct FileFrames {
    /// Senders collect so many bytes before they write to the body.
    static let pieceBytes = 128 << 10
    /// The start of a stream is always compressed, since buffers hide a slow link at first.
    private static let startBytes = 32 << 20
    private static let creditMax = Duration.seconds(1)

    private let encoder = FrameEncoder()
    private var byteCount = 0
    private var credit = Duration.zero

    mutating func noteWait(_ time: Duration) { credit = min(credit + time, Self.creditMax) }

    mutating func encode(_ piece: [UInt8]) throws -> [UInt8] {
        let isStart = byteCount < Self.startBytes
        let began = ContinuousClock.now
        let frames = try encoder.frames(of: piece, compressing: isStart || credit > .zero)
        if !isStart, credit > .zero { credit -= began.duration(to: .now) }
        byteCount += piece.count
        return frames
    }

    /// Takes all files of a body into the store, and gives their number.
    ///
    /// - Parameters:
    ///   - progress: gets the size of each piece that comes.
    ///   - onProof: as for `FileStreamReader`.
    static func read(
        _ body: Body, into store: Store, progress: (Int64) -> Void = { _ in },
        onProof: ((BlobDigest) -> Void)? = nil
    )
        async throws -> Int
    {
        var reader = FileStreamReader(store.blobs, onProof: onProof)
        var decoder = FrameDecoder()
        while let bytes = try await body.next() {
            progress(Int64(bytes.count))
            decoder.append(bytes)
            while let piece = try decoder.next() {
                await store.evictor?.makeSpace(for: Int64(piece.count))
                try reader.take(piece)
            }
        }
        try decoder.finish()
        return try reader.finish()
    }
}
