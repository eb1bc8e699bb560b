// One gzip member or zstd frame: its bytes before and after compression.

// Safety: buffers belong to one object, which frees them once.

/// Buffers are made when they are first needed: a small layer touches one.
@safe final class Member {
    private let setting: CompressionSetting
    private var input: UnsafeMutableRawBufferPointer?
    private var result: UnsafeMutableRawBufferPointer?
    private var inputCount = 0
    private var resultCount: Result<Int, CompressionError> = .success(0)

    init(_ setting: CompressionSetting) { self.setting = setting }

    deinit {
        unsafe input?.deallocate()
        unsafe result?.deallocate()
    }

    /// What stored blocks, header and trailer can add to a full member that does not compress (ZSTD_COMPRESSBOUND).
    private var overheadBytes: Int { setting.memberBytes >> 8 }

    var isEmpty: Bool { inputCount == 0 }
    var isFull: Bool { inputCount == setting.memberBytes }

    /// Takes the beginning of `bytes`; how much it took.
    func fill(_ bytes: UnsafeRawBufferPointer) -> Int {
        let input = unsafe self.input ?? .allocate(byteCount: setting.memberBytes, alignment: 64)
        unsafe self.input = input
        let count = min(bytes.count, setting.memberBytes - inputCount)
        let room = unsafe UnsafeMutableRawBufferPointer(rebasing: input[inputCount...])
        unsafe room.copyMemory(from: UnsafeRawBufferPointer(rebasing: bytes[..<count]))
        inputCount += count
        return count
    }

    /// What it was filled with.
    var content: UnsafeRawBufferPointer { unsafe UnsafeRawBufferPointer(start: input?.baseAddress, count: inputCount) }

    func clear() { (inputCount, resultCount) = (0, .success(0)) }

    /// - Parameter own: the calling thread's compressor, which is made here at its first use.
    func compress(with own: inout (any MemberCompressor)?) {
        let result = unsafe self.result ?? .allocate(byteCount: setting.memberBytes + overheadBytes, alignment: 64)
        unsafe self.result = result
        let bytes = unsafe UnsafeMutableRawBufferPointer(start: input?.baseAddress, count: inputCount)
        do {
            let compressor = if let own { own } else { try setting.makeCompressor() }
            own = compressor
            resultCount = .success(try unsafe compressor.compress(bytes, into: result))
        } catch { resultCount = .failure(error) }
    }

    func compressed() throws(CompressionError) -> UnsafeRawBufferPointer {
        unsafe UnsafeRawBufferPointer(start: result?.baseAddress, count: try resultCount.get())
    }
}
