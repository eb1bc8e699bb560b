// Downloads that are large enough to be hashed on a thread of their own.
import Digests
import Testing

@testable import BlobStore

@Suite(Privilege.trait) struct `A pipelined hasher` {
    /// More than the queue holds. The period is prime, so pieces that are lost, repeated or swapped change the digest.
    private static let bytes: [UInt8] = {
        var bytes = (0..<65_521).map { UInt8(truncatingIfNeeded: $0 &* $0 >> 3) }
        while bytes.count < PipelinedHasher.inlineBytes + PipelinedHasher.queuedBytesMax { bytes += bytes }
        return bytes
    }()
    private static let digest = BlobDigest(of: bytes)

    private static func pieces(of bytes: ArraySlice<UInt8>) -> [[UInt8]] {
        var (rest, pieces) = (bytes, [[UInt8]]())
        while !rest.isEmpty {
            pieces.append(Array(rest.prefix([0, 1, 63, 16_384, 300_001][pieces.count % 5])))
            rest = rest.dropFirst(pieces[pieces.count - 1].count)
        }
        return pieces
    }

    @Test(arguments: [0, Int.max]) func `gives the digest of all pieces, with and without a thread`(threadsMax: Int) {
        let hasher = PipelinedHasher(threadsMax: threadsMax)
        for (number, piece) in Self.pieces(of: Self.bytes[...]).enumerated() {
            if number.isMultiple(of: 2) {
                hasher.update(piece)
            } else {
                unsafe piece.withUnsafeBytes { unsafe hasher.update($0) }
            }
        }
        #expect(hasher.hasThread == (threadsMax > 0))
        #expect(hasher.finish() == Self.digest)
    }

    @Test func `starts no thread for a small blob`() {
        let hasher = PipelinedHasher(threadsMax: .max)
        for piece in Self.pieces(of: Self.bytes[..<PipelinedHasher.inlineBytes]) { hasher.update(piece) }
        #expect(!hasher.hasThread)
    }

    @Test(arguments: [false, true]) func `verifies a download that was restarted, dropped and resumed`(
        isDamaged: Bool
    ) throws {
        let scratch = try Scratch()
        let (blobs, size, half) = (scratch.store.blobs, Int64(Self.bytes.count), Self.bytes.count / 2)
        do {
            let part = try #require(try blobs.partial(Self.digest, size: size))
            for piece in Self.pieces(of: Self.bytes[half...]) { try part.append(piece) }
            try part.restart()
            for piece in Self.pieces(of: Self.bytes[..<half]) { try part.append(piece) }
        }
        let part = try #require(try blobs.partial(Self.digest, size: size))
        for piece in Self.pieces(of: Self.bytes[half...].dropLast()) { try part.append(piece) }
        try part.append([Self.bytes[Self.bytes.count - 1] ^ (isDamaged ? 1 : 0)])
        if isDamaged { #expect(throws: StoreError.self) { try part.finish() } } else { try part.finish() }
        #expect(blobs.contains(Self.digest) == !isDamaged)
    }
}
