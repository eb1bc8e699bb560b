// Copies the content of one open file to another.
import CLinux

/// A copy shares blocks where the file system can. Otherwise it happens inside the kernel, and as a last resort by reading
/// and writing.
package enum FileContent {
    /// Copies the whole file. `progress` gets the size of each piece, and may throw to stop the copy.
    package static func copy(
        from source: Handle, to target: Handle, size: Int64, progress: (Int64) throws -> Void
    ) throws {
        if size > 0, linux_clone_file(source.raw, target.raw) == 0 { return try progress(size) }
        var copied: Int64 = 0
        while true {
            let count = linux_copy_range(source.raw, target.raw, UInt64(16 << 20))
            if count < 0 {
                // Different file systems, old kernels and special files refuse at the first call.
                guard copied == 0 else { throw SystemError(call: "copy", path: "", code: Int32(-count)) }
                break
            }
            // Files that claim no size (procfs) give nothing here but something to read.
            if count == 0 { break }
            copied += count
            try progress(count)
        }
        if copied == 0 { try copyByHand(from: source, to: target, progress: progress) }
    }

    private static func copyByHand(from source: Handle, to target: Handle, progress: (Int64) throws -> Void) throws {
        while true {
            let chunk = try Kernel.readChunk(source)
            if chunk.isEmpty { return }
            try Kernel.writeAll(chunk, to: target)
            try progress(Int64(chunk.count))
        }
    }
}
