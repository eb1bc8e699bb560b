// gzip at levels 0 and 2 to 9, by libdeflate.

// Safety: the function types are those of libdeflate.h; the state belongs to one object, which frees it once.

@safe final class DeflateCompressor: ChunkCompressor {
    @safe private struct Functions: Sendable {
        let allocate: @convention(c) (CInt) -> OpaquePointer?
        let free: @convention(c) (OpaquePointer) -> Void
        let gzip, deflate: @convention(c) (OpaquePointer, UnsafeRawPointer?, Int, UnsafeMutableRawPointer?, Int) -> Int

        init() throws(CompressionError) {
            let library = try LoadedLibrary("libdeflate.so.0", package: "libdeflate0")
            unsafe allocate = try library.function("libdeflate_alloc_compressor")
            unsafe free = try library.function("libdeflate_free_compressor")
            unsafe gzip = try library.function("libdeflate_gzip_compress")
            unsafe deflate = try library.function("libdeflate_deflate_compress")
        }
    }

    private let functions: Functions
    private let joiner: DeflateJoiner
    private let state: OpaquePointer

    init(level: Int) throws(CompressionError) {
        functions = try Functions()
        joiner = try DeflateJoiner()
        guard let state = unsafe functions.allocate(CInt(level)) else {
            throw CompressionError("libdeflate is out of memory")
        }
        unsafe self.state = state
    }

    deinit { unsafe functions.free(state) }

    func compress(
        _ input: UnsafeMutableRawBufferPointer, into output: UnsafeMutableRawBufferPointer, as framing: ChunkFraming
    ) throws(CompressionError) -> Int {
        let compress = unsafe framing == .whole ? functions.gzip : functions.deflate
        let count = unsafe compress(state, input.baseAddress, input.count, output.baseAddress, output.count)
        guard count > 0 else { throw CompressionError("libdeflate could not compress: its output is too large") }
        return try unsafe framing == .part ? joiner.reopen(output, count: count) : count
    }
}
