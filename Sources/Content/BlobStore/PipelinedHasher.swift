// Computes the SHA-256 of a download while the caller receives and writes the next pieces.
import Digests
import Glibc
import Linux
import Synchronization

// Safety: the pieces are behind `signal`; a buffer is hashed or copied within one call.

/// The hasher uses a thread of its own, unless the blob is small or no core is free. Only one caller may use it at a
/// time.
final class PipelinedHasher {
    /// Bytes that the caller hashes before a thread is started.
    static let inlineBytes = 1 << 20
    /// Bytes that may wait for the thread: enough for it to go on while the caller is not scheduled.
    static let queuedBytesMax = 8 << 20

    /// Threads of all downloads. One core is left for receiving and writing.
    private static let threadsMax = sysconf(Int32(_SC_NPROCESSORS_ONLN)) - 1
    private static let threadCount = Atomic(0)

    private let queue: Queue
    private let threadsMax: Int
    private var thread: WorkerThread?
    private var byteCount = 0

    /// - Parameter hasher: has the bytes before the first piece.
    init(continuing hasher: consuming Digests.Hasher = .init(.sha256), threadsMax: Int = PipelinedHasher.threadsMax) {
        queue = Queue(hasher)
        self.threadsMax = threadsMax
    }

    deinit { endThread(discarding: true) }

    var hasThread: Bool { thread != nil }

    /// Blocks while the queue is full, for no longer than hashing half of it takes.
    func update(_ piece: [UInt8]) {
        if wantsThread(for: piece.count) { return queue.add(piece) }
        queue.hasher.update(piece)
    }

    func update(_ bytes: UnsafeRawBufferPointer) {
        if wantsThread(for: bytes.count) { return queue.add(unsafe Array(bytes)) }
        unsafe queue.hasher.update(bytes)
    }

    /// Waits for the thread. Call once.
    func finish() -> BlobDigest {
        endThread(discarding: false)
        return BlobDigest(finishing: &queue.hasher)
    }

    private func wantsThread(for count: Int) -> Bool {
        defer { byteCount += count }
        guard thread == nil, byteCount >= Self.inlineBytes else { return thread != nil }
        if Self.threadCount.add(1, ordering: .relaxed).newValue <= threadsMax {
            thread = WorkerThread { [queue] in queue.hashAll() }
        }
        if thread == nil { Self.threadCount.subtract(1, ordering: .relaxed) }
        return thread != nil
    }

    private func endThread(discarding: Bool) {
        guard let thread = thread.take() else { return }
        queue.close(discarding: discarding)
        thread.join()
        Self.threadCount.subtract(1, ordering: .relaxed)
    }

    // Safety: `hasher` belongs to the thread from its start until it is joined; the rest is behind `signal`.
    private final class Queue: @unchecked Sendable {
        var hasher: Digests.Hasher
        /// The caller waits only for a queue that has pieces and the thread only for an empty one, so never both.
        private let signal = Signal()
        private var pieces: [[UInt8]] = []
        private var byteCount = 0
        private var isClosed = false

        init(_ hasher: consuming Digests.Hasher) { self.hasher = hasher }

        func add(_ piece: [UInt8]) {
            signal.lock()
            if byteCount >= queuedBytesMax {
                while byteCount > queuedBytesMax / 2 { signal.wait() }
            }
            pieces.append(piece)
            byteCount += piece.count
            signal.unlockAndWakeOne()
        }

        func close(discarding: Bool) {
            signal.lock()
            isClosed = true
            if discarding { pieces = [] }
            signal.unlockAndWakeOne()
        }

        func hashAll() {
            while let piece = next() { hasher.update(piece) }
        }

        private func next() -> [UInt8]? {
            signal.lock()
            while pieces.isEmpty, !isClosed { signal.wait() }
            let piece = pieces.isEmpty ? nil : pieces.removeFirst()
            byteCount -= piece?.count ?? 0
            if byteCount <= queuedBytesMax / 2 { signal.unlockAndWakeOne() } else { signal.unlock() }
            return piece
        }
    }
}
