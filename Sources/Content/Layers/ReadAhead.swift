// Reads a source on a thread of its own, so that a layer is decompressed and hashed while its files are written.
import Linux

// Safety: once the thread runs, only it touches the source. A slot belongs to the thread until `filled` passes it, then to
// the reader until `taken` does; the lock hands it on. The thread is joined before the buffer is freed.

/// The reader gets the bytes and the error of the source in their order. A short source starts no thread.
@safe final class ReadAhead: @unchecked Sendable {
    static let slotBytes = 256 << 10
    /// Enough to go on decompressing while a directory of small files is written.
    static let slotCount = 32
    /// Bytes that the reader's own thread reads first.
    static let directBytes = 1 << 20

    private let source: ByteSource
    private let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: slotBytes * slotCount, alignment: 4096)
    private let signal = Signal()
    private var thread: WorkerThread?
    private var directCount = 0
    private var lengths = [Int](repeating: 0, count: slotCount)
    private var filled = 0
    private var taken = 0
    /// Bytes of the oldest slot that the reader has.
    private var offset = 0
    private var end: Result<Void, any Error>?
    private var isStopping = false

    /// `source` is not read any more when this returns, and must not block for long.
    static func reading<Value>(_ source: ByteSource, _ body: (ByteSource) throws -> Value) rethrows -> Value {
        let ahead = ReadAhead(source)
        defer { ahead.stop() }
        return try body(unsafe ByteSource { try unsafe ahead.read(into: $0) })
    }

    private init(_ source: ByteSource) { self.source = source }

    deinit { unsafe buffer.deallocate() }

    private func slot(_ number: Int) -> UnsafeMutableRawBufferPointer {
        let start = number % Self.slotCount * Self.slotBytes
        return unsafe UnsafeMutableRawBufferPointer(rebasing: buffer[start..<start + Self.slotBytes])
    }

    private func read(into target: UnsafeMutableRawBufferPointer) throws -> Int {
        if thread == nil, directCount >= Self.directBytes { thread = WorkerThread { self.fill() } }
        guard thread != nil else {
            let count = try unsafe source.read(target)
            directCount += count
            return count
        }
        signal.lock()
        while taken == filled, end == nil { signal.wait() }
        let length = taken < filled ? lengths[taken % Self.slotCount] : nil
        let end = end
        signal.unlock()
        guard let length else {
            try end?.get()
            return 0
        }
        let count = min(length - offset, target.count)
        unsafe target.copyMemory(from: UnsafeRawBufferPointer(rebasing: slot(taken)[offset..<offset + count]))
        offset += count
        if offset == length {
            offset = 0
            signal.lock()
            taken += 1
            signal.unlockAndWake()
        }
        return count
    }

    private func fill() {
        while true {
            signal.lock()
            while filled - taken == Self.slotCount, !isStopping { signal.wait() }
            let isStopping = isStopping
            signal.unlock()
            if isStopping { return }
            let result = Result { try unsafe source.read(slot(filled)) }
            signal.lock()
            defer { signal.unlockAndWake() }
            guard case .success(let count) = result, count > 0 else {
                end = result.map { _ in }
                return
            }
            lengths[filled % Self.slotCount] = count
            filled += 1
        }
    }

    private func stop() {
        signal.lock()
        isStopping = true
        signal.unlockAndWake()
        thread?.join()
    }
}
