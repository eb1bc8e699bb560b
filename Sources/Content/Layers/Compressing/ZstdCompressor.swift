// zstd frames, by libzstd.

// Safety: the function types are those of zstd.h; the context belongs to one object, which frees it once.

@safe final class ZstdCompressor: ChunkCompressor {
    @safe private struct Functions: Sendable {
        let create: @convention(c) () -> OpaquePointer?
        let free: @convention(c) (OpaquePointer) -> Int
        let compress: @convention(c) (OpaquePointer, UnsafeMutableRawPointer?, Int, UnsafeRawPointer?, Int, CInt) -> Int
        let isError: @convention(c) (Int) -> CUnsignedInt
        let errorName: @convention(c) (Int) -> UnsafePointer<CChar>

        init() throws(CompressionError) {
            let library = try LoadedLibrary("libzstd.so.1", package: "libzstd1")
            unsafe create = try library.function("ZSTD_createCCtx")
            unsafe free = try library.function("ZSTD_freeCCtx")
            unsafe compress = try library.function("ZSTD_compressCCtx")
            isError = try library.function("ZSTD_isError")
            unsafe errorName = try library.function("ZSTD_getErrorName")
        }
    }

    private let functions: Functions
    private let context: OpaquePointer
    private let level: CInt

    init(level: Int) throws(CompressionError) {
        functions = try Functions()
        guard let context = unsafe functions.create() else { throw CompressionError("libzstd is out of memory") }
        unsafe self.context = context
        self.level = CInt(level)
    }

    deinit { _ = unsafe functions.free(context) }

    func compress(
        _ input: UnsafeMutableRawBufferPointer, into output: UnsafeMutableRawBufferPointer, as framing: ChunkFraming
    ) throws(CompressionError) -> Int {
        let result = unsafe functions.compress(
            context, output.baseAddress, output.count, input.baseAddress, input.count, level)
        guard functions.isError(result) == 0 else {
            throw CompressionError(
                "libzstd could not compress: " + (unsafe String(cString: functions.errorName(result))))
        }
        return result
    }
}
