// Lets more blocks follow a finished deflate stream. libdeflate has no flush, so zlib finds the stream's last block.

// Safety: the function types and the layout of `Stream` are those of zlib.h, which checks its size. The memory belongs to
// one object, which frees it once.

@safe final class DeflateJoiner {
    /// `z_stream`.
    @unsafe private struct Stream {
        var input: UnsafeMutableRawPointer?
        var inputCount: CUnsignedInt = 0
        var inputTotal = 0
        var output: UnsafeMutableRawPointer?
        var outputCount: CUnsignedInt = 0
        var unused = (0, 0, 0, 0, 0, 0)
        var dataType: CInt = 0
        var reserved = (0, 0)
    }

    private static let stopAfterBlock: CInt = 5
    private static let rawWindowBits: CInt = -15
    /// Bits of `dataType`.
    private static let unusedBits: CInt = 63
    private static let inFinalBlock: CInt = 64
    private static let afterBlock: CInt = 128

    private let inflate: @convention(c) (UnsafeMutableRawPointer, CInt) -> CInt
    private let reset, end: @convention(c) (UnsafeMutableRawPointer) -> CInt
    private let stream: UnsafeMutablePointer<Stream>
    private let discarded: UnsafeMutableRawBufferPointer

    init() throws(CompressionError) {
        let library = try LoadedLibrary("libz.so.1", package: "zlib1g")
        let begin: @convention(c) (UnsafeMutableRawPointer, CInt, UnsafePointer<CChar>, CInt) -> CInt =
            try unsafe library.function("inflateInit2_")
        unsafe inflate = try library.function("inflate")
        unsafe reset = try library.function("inflateReset")
        unsafe end = try library.function("inflateEnd")
        unsafe discarded = .allocate(byteCount: 256 << 10, alignment: 16)
        unsafe stream = .allocate(capacity: 1)
        unsafe stream.initialize(to: Stream())
        let code = unsafe begin(stream, Self.rawWindowBits, "1", CInt(MemoryLayout<Stream>.size))
        guard code == 0 else { throw CompressionError("zlib could not start (error \(code))") }
    }

    deinit {
        _ = unsafe end(stream)
        unsafe stream.deallocate()
        unsafe discarded.deallocate()
    }

    /// Clears the final bit of the stream in the first `count` bytes, and pads it to a whole byte with an empty stored
    /// block (RFC 1951, 3.2.4). Gives the new count.
    func reopen(_ bytes: UnsafeMutableRawBufferPointer, count: Int) throws(CompressionError) -> Int {
        let block = try unsafe finalBlock(of: bytes, count: count)
        let last = block.upperBound / 8
        let headerEnd = (block.upperBound + 3 + 7) / 8
        guard headerEnd + 4 <= bytes.count else { throw CompressionError("libdeflate's output is too large") }
        unsafe bytes[block.lowerBound / 8] &= ~(1 << (block.lowerBound % 8))
        unsafe bytes[last] &= 1 << (block.upperBound % 8) - 1
        for index in last + 1..<headerEnd + 4 { unsafe bytes[index] = index < headerEnd + 2 ? 0 : 0xFF }
        return headerEnd + 4
    }

    /// In bits.
    private func finalBlock(of bytes: UnsafeMutableRawBufferPointer, count: Int) throws(CompressionError) -> Range<Int>
    {
        _ = unsafe reset(stream)
        unsafe stream.pointee.input = bytes.baseAddress
        unsafe stream.pointee.inputCount = CUnsignedInt(count)
        var start = 0
        while true {
            unsafe stream.pointee.output = discarded.baseAddress
            unsafe stream.pointee.outputCount = CUnsignedInt(discarded.count)
            let code = unsafe inflate(stream, Self.stopAfterBlock)
            let state = unsafe stream.pointee.dataType
            guard state & Self.afterBlock != 0 else {
                if code == 0 { continue }
                throw CompressionError("zlib could not read libdeflate's output (error \(code))")
            }
            let position = unsafe stream.pointee.inputTotal * 8 - Int(state & Self.unusedBits)
            if state & Self.inFinalBlock != 0 { return start..<position }
            start = position
        }
    }
}
