// gzip members at levels 2 to 9, by libdeflate.

// Safety: the function types are those of libdeflate.h; the state belongs to one object, which frees it once.

@safe final class DeflateCompressor: MemberCompressor {
    @safe private struct Functions: Sendable {
        let allocate: @convention(c) (CInt) -> OpaquePointer?
        let free: @convention(c) (OpaquePointer) -> Void
        let compress: @convention(c) (OpaquePointer, UnsafeRawPointer?, Int, UnsafeMutableRawPointer?, Int) -> Int

        init() throws(CompressionError) {
            let library = try LoadedLibrary("libdeflate.so.0", package: "libdeflate0")
            unsafe allocate = try library.function("libdeflate_alloc_compressor")
            unsafe free = try library.function("libdeflate_free_compressor")
            unsafe compress = try library.function("libdeflate_gzip_compress")
        }
    }

    private let functions: Functions
    private let state: OpaquePointer

    init(level: Int) throws(CompressionError) {
        functions = try Functions()
        guard let state = unsafe functions.allocate(CInt(level)) else {
            throw CompressionError("libdeflate is out of memory")
        }
        unsafe self.state = state
    }

    deinit { unsafe functions.free(state) }

    func compress(
        _ input: UnsafeMutableRawBufferPointer, into output: UnsafeMutableRawBufferPointer
    ) throws(CompressionError) -> Int {
        let count = unsafe functions.compress(state, input.baseAddress, input.count, output.baseAddress, output.count)
        guard count > 0 else { throw CompressionError("libdeflate could not compress: its output is too large") }
        return count
    }
}
