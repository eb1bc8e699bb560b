// SHA-256 of each file that it is given: short ones in batches, long ones as they come.
import BatchHashing
import Digests

// Safety: bytes are copied into the room of the batch only when they fit.

/// A class, because `FileSink` is for copyable values.
final class HashingSink: FileSink {
    private var batch = HashBatch()
    private var hasher = Hasher(.sha256)
    private var digests: [ContentDigest] = []
    /// The places in `digests` that the batch will fill.
    private var batched: [Int] = []
    /// Bytes of the current file in the room of the batch; nil when it goes to `hasher`.
    private var heldCount: Int?

    func begin(_ index: Int, byteCount: Int) {
        heldCount = 0
        if byteCount > HashBatch.messageBytesMax { beginStream() }
    }

    func take(_ bytes: RawSpan) {
        // The size that was announced is only a hint.
        if let heldCount, heldCount + bytes.byteCount > HashBatch.messageBytesMax { beginStream() }
        guard let start = heldCount else { return hasher.update(bytes) }
        let room = unsafe UnsafeMutableRawBufferPointer(rebasing: batch.room[start...])
        unsafe bytes.withUnsafeBytes { unsafe room.copyMemory(from: $0) }
        heldCount = start + bytes.byteCount
    }

    func end() {
        guard let heldCount else { return digests.append(ContentDigest(finishing: &hasher)) }
        batch.add(byteCount: heldCount)
        batched.append(digests.count)
        digests.append(ContentDigest(words: .zero))
        if batch.isFull { finishBatch() }
    }

    /// The digests of all files, in their order.
    func finish() -> [ContentDigest] {
        finishBatch()
        return digests
    }

    private func beginStream() {
        hasher.restart()
        unsafe hasher.update(UnsafeRawBufferPointer(rebasing: batch.room.prefix(heldCount ?? 0)))
        heldCount = nil
    }

    private func finishBatch() {
        for (place, words) in zip(batched, batch.digests()) { digests[place] = ContentDigest(words: words) }
        batched.removeAll(keepingCapacity: true)
    }
}
