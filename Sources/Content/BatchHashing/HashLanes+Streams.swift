// Long messages of known lengths, read piece by piece and hashed together.
import CSHA256
import Digests

// Safety: each lane has its own piece of the buffer and its own state; both are freed when the call ends.

extension HashLanes {
    /// For the pieces of all lanes: it stays in the processor's cache, and each lane's share is whole blocks of SHA-256.
    static let bufferBytes = 256 << 10

    /// One block less than a lane's share: pieces that are whole pages apart would compete for one set of the cache.
    var pieceBytes: Int { Self.bufferBytes / count - 64 }

    /// SHA-256 of each stream. `read` fills all of `piece` with the bytes of a stream from `offset` on, or returns false;
    /// that stream then has no digest and is not read again. The pieces of each stream are asked for in order.
    package func digests(
        ofStreams byteCounts: [Int],
        read: (_ stream: Int, _ offset: Int, _ piece: UnsafeMutableRawBufferPointer) -> Bool
    ) -> [DigestWords?] {
        let (alone, together) = plan(byteCounts)
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: Self.bufferBytes, alignment: 4_096)
        defer { unsafe buffer.deallocate() }
        var digests = [DigestWords?](repeating: nil, count: byteCounts.count)
        for stream in alone {
            digests[stream] = unsafe Self.digest(byteCounts[stream], through: buffer) { unsafe read(stream, $0, $1) }
        }
        unsafe hash(together, byteCounts, through: buffer, into: &digests, read)
        return digests
    }

    private static func digest(
        _ byteCount: Int, through buffer: UnsafeMutableRawBufferPointer,
        _ read: (Int, UnsafeMutableRawBufferPointer) -> Bool
    ) -> DigestWords? {
        var hasher = Hasher(.sha256)
        for offset in stride(from: 0, to: byteCount, by: buffer.count) {
            let piece = unsafe UnsafeMutableRawBufferPointer(rebasing: buffer.prefix(byteCount - offset))
            guard unsafe read(offset, piece) else { return nil }
            unsafe hasher.update(UnsafeRawBufferPointer(piece))
        }
        return hasher.finishAndRestart()
    }

    private func hash(
        _ streams: ArraySlice<Int>, _ byteCounts: [Int], through buffer: UnsafeMutableRawBufferPointer,
        into digests: inout [DigestWords?], _ read: (Int, Int, UnsafeMutableRawBufferPointer) -> Bool
    ) {
        let states = UnsafeMutablePointer<sha256_stream>.allocate(capacity: count)
        let results = UnsafeMutableBufferPointer<DigestWords>.allocate(capacity: count)
        defer {
            unsafe states.deallocate()
            unsafe results.deallocate()
        }
        var waiting = streams
        var running = [Int?](repeating: nil, count: count)
        var messages = unsafe [sha256_message]()
        var ending: [Int] = []
        while !waiting.isEmpty || running.contains(where: { $0 != nil }) {
            for lane in running.indices {
                if running[lane] == nil {
                    running[lane] = waiting.popFirst()
                    unsafe (states + lane).initialize(to: sha256_stream())
                }
                guard let stream = running[lane] else { continue }
                let offset = unsafe Int(states[lane].count)
                let byteCount = min(pieceBytes, byteCounts[stream] - offset)
                let piece = unsafe UnsafeMutableRawBufferPointer(
                    rebasing: buffer[(lane * pieceBytes)...].prefix(byteCount))
                guard unsafe byteCount == 0 || read(stream, offset, piece) else {
                    running[lane] = nil
                    continue
                }
                let isLast = offset + byteCount == byteCounts[stream]
                if isLast { ending.append(lane) }
                unsafe messages.append(
                    sha256_message(
                        bytes: piece.baseAddress?.assumingMemoryBound(to: UInt8.self), count: byteCount,
                        stream: states + lane, digest: isLast ? results.place(of: lane) : nil))
            }
            unsafe sha256_hash_messages(features, messages, messages.count)
            unsafe messages.removeAll(keepingCapacity: true)
            while let lane = ending.popLast(), let stream = running[lane].take() {
                digests[stream] = unsafe results[lane]
            }
        }
    }
}
