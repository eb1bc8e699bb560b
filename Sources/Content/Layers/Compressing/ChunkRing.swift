// The chunks in flight, and who does what to which of them: a bounded queue between threads.
import Digests
import Linux

// Safety: each chunk is filled by the caller's thread, then read by the threads that claimed it, then written by the
// caller's; the lock hands it on. The hash is touched by the one thread that set `isHashing`.

/// Chunks in a circle. Counters only grow: written <= hashed <= submitted <= written + count, and the same of `claimed`.
final class ChunkRing: @unchecked Sendable {
    private let chunks: [Chunk]
    private let signal = Signal()
    private(set) var submitted = 0
    /// Chunks whose content is in the hash, in order; one thread at a time adds the next.
    private var hashed = 0
    private var isHashing = false
    private var hasher: Digests.Hasher? = Digests.Hasher(.sha256)
    /// Of the hashed chunks that are parts of one gzip member.
    private(set) var checksum: UInt32 = 0
    /// Chunks that some thread compresses or has compressed.
    private var claimed = 0
    private var written = 0
    private var done: [Bool]
    private var isStopping = false
    private var callersCompressor: (any ChunkCompressor)?

    init(count: Int, _ setting: CompressionSetting, reuse: ChunkReuse?) {
        chunks = (0..<count).map { _ in Chunk(setting, reuse: reuse) }
        done = [Bool](repeating: false, count: count)
    }

    /// The chunk that the caller fills; only valid while `canFill`.
    var filling: Chunk { chunks[submitted % chunks.count] }
    var canFill: Bool { submitted - written < chunks.count }
    var hasUnwritten: Bool { written < submitted }

    func submit() {
        signal.lock()
        submitted += 1
        signal.unlockAndWake()
    }

    func takeOldestDone() -> Chunk? {
        signal.lock()
        defer { signal.unlock() }
        return isOldestDone ? chunks[written % chunks.count] : nil
    }

    func free() {
        let slot = written % chunks.count
        chunks[slot].clear()
        signal.lock()
        done[slot] = false
        signal.unlock()
        written += 1
    }

    func helpOrWait() {
        signal.lock()
        if let work = claim() {
            signal.unlock()
            return run(work, with: &callersCompressor)
        }
        // Nothing to claim and the oldest not done: a worker has it and will wake us.
        if !isOldestDone { signal.wait() }
        signal.unlock()
    }

    func work() {
        var compressor: (any ChunkCompressor)?
        while true {
            signal.lock()
            var work = claim()
            while work == nil, !isStopping {
                signal.wait()
                work = claim()
            }
            let isStopping = isStopping
            signal.unlock()
            guard let work, !isStopping else { return }
            run(work, with: &compressor)
        }
    }

    /// The digest of all chunks' content. Call when everything is written, once.
    func finishHash() -> BlobDigest {
        guard let hasher = hasher.take() else { preconditionFailure("a stream is finished once") }
        return BlobDigest(finishing: hasher)
    }

    func stop() {
        signal.lock()
        isStopping = true
        signal.unlockAndWake()
    }

    private enum Work {
        case hash(slot: Int), compress(slot: Int)
    }

    private var isOldestDone: Bool { hashed > written && done[written % chunks.count] }

    /// Hashing first: it has no second chance to run beside itself.
    private func claim() -> Work? {
        if !isHashing, hashed < submitted {
            isHashing = true
            return .hash(slot: hashed % chunks.count)
        }
        guard claimed < submitted else { return nil }
        defer { claimed += 1 }
        return .compress(slot: claimed % chunks.count)
    }

    private func run(_ work: Work, with compressor: inout (any ChunkCompressor)?) {
        switch work {
        case .hash(let slot):
            unsafe hasher?.update(chunks[slot].content)
            if chunks[slot].framing != .whole { checksum = unsafe CRC32.of(chunks[slot].content, after: checksum) }
            signal.lock()
            hashed += 1
            isHashing = false
        case .compress(let slot):
            chunks[slot].compress(with: &compressor)
            signal.lock()
            done[slot] = true
        }
        signal.unlockAndWake()
    }
}
