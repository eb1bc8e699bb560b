// A part of a stream that is compressed by itself: its bytes before and after.
import Digests

// Safety: buffers belong to one object, which frees them once.

/// Buffers are made when they are first needed: a small layer touches one.
@safe final class Chunk {
    private let setting: CompressionSetting
    private var input: UnsafeMutableRawBufferPointer?
    private var result: UnsafeMutableRawBufferPointer?
    private var inputCount = 0
    private var resultCount: Result<Int, CompressionError> = .success(0)
    private let reuse: ChunkReuse?
    private(set) var isFull = false
    /// Of the content of a compressed chunk that another stream can copy.
    private(set) var digest: BlobDigest?
    var framing = ChunkFraming.whole

    /// The unit of a tar, in which a change shifts all that follows it.
    private static let blockBytes = 512
    /// One block in so many ends a chunk that is a quarter full. Like the sampled offsets, it decides blobs' digests.
    private static let cutInterval: UInt64 = 512

    init(_ setting: CompressionSetting, reuse: ChunkReuse? = nil) {
        self.setting = setting
        self.reuse = reuse
    }

    deinit {
        unsafe input?.deallocate()
        unsafe result?.deallocate()
    }

    /// What stored blocks, header and trailer can add to a full chunk that does not compress (ZSTD_COMPRESSBOUND).
    private var overheadBytes: Int { setting.chunkBytes >> 8 }

    var isEmpty: Bool { inputCount == 0 }

    /// Takes the beginning of `bytes`; how much it took.
    ///
    /// - Parameter cutsByContent: the chunk may end early, where the same content would end it after a shift, too.
    func fill(_ bytes: UnsafeRawBufferPointer, cutsByContent: Bool = false) -> Int {
        let input = unsafe self.input ?? .allocate(byteCount: setting.chunkBytes, alignment: 64)
        unsafe self.input = input
        let count = min(bytes.count, setting.chunkBytes - inputCount)
        let room = unsafe UnsafeMutableRawBufferPointer(rebasing: input[inputCount...])
        unsafe room.copyMemory(from: UnsafeRawBufferPointer(rebasing: bytes[..<count]))
        let before = inputCount
        inputCount += count
        let cut = cutsByContent ? firstCut(after: before) : nil
        inputCount = cut ?? inputCount
        isFull = cut != nil || inputCount == setting.chunkBytes
        return inputCount - before
    }

    private func firstCut(after offset: Int) -> Int? {
        let first = max((offset / Self.blockBytes + 1) * Self.blockBytes, setting.chunkBytes / 4)
        return stride(from: first, through: inputCount, by: Self.blockBytes).first { end in
            func word(_ offset: Int) -> UInt64 {
                unsafe content.loadUnaligned(fromByteOffset: end - Self.blockBytes + offset, as: UInt64.self)
                    .littleEndian
            }
            // A header has its checksum at 148.
            return Mixing.spread(word(0) ^ Mixing.spread(word(148) &+ Mixing.step)).isMultiple(of: Self.cutInterval)
        }
    }

    /// What it was filled with.
    var content: UnsafeRawBufferPointer { unsafe UnsafeRawBufferPointer(start: input?.baseAddress, count: inputCount) }

    func clear() {
        inputCount = 0
        resultCount = .success(0)
        isFull = false
        digest = nil
    }

    /// - Parameter own: the calling thread's compressor, which is made here at its first use.
    func compress(with own: inout (any ChunkCompressor)?) {
        let result = unsafe self.result ?? .allocate(byteCount: setting.chunkBytes + overheadBytes, alignment: 64)
        unsafe self.result = result
        let bytes = unsafe UnsafeMutableRawBufferPointer(start: input?.baseAddress, count: inputCount)
        if let reuse, framing == (setting.joinsChunks ? .part : .whole) {
            var hasher = Digests.Hasher(.sha256)
            unsafe hasher.update(content)
            let digest = BlobDigest(finishing: hasher)
            self.digest = digest
            if case .copy(let index, let blob) = reuse, let count = unsafe index.read(digest, from: blob, into: result)
            {
                resultCount = .success(count)
                return
            }
        }
        do {
            let compressor = if let own { own } else { try setting.makeCompressor() }
            own = compressor
            resultCount = .success(try unsafe compressor.compress(bytes, into: result, as: framing))
        } catch { resultCount = .failure(error) }
    }

    func compressed() throws(CompressionError) -> UnsafeRawBufferPointer {
        unsafe UnsafeRawBufferPointer(start: result?.baseAddress, count: try resultCount.get())
    }
}
