// Reads and writes the content of open files.
import Glibc

// Safety: buffers are owned arrays, given to read and write for the length of the call only.

extension Kernel {
    /// Bytes moved by one read and write.
    package static let chunkBytes = 256 << 10

    /// Everything from the current offset; more than `limit` bytes is an error.
    package static func readAll(_ file: Handle, limit: Int) throws(SystemError) -> [UInt8] {
        var content: [UInt8] = []
        while true {
            let chunk = try readChunk(file)
            if chunk.isEmpty { return content }
            content += chunk
            if content.count > limit { throw SystemError(call: "read", path: "", code: EFBIG) }
        }
    }

    /// The next bytes; none at the end.
    package static func readChunk(_ file: Handle, count: Int = chunkBytes) throws(SystemError) -> [UInt8] {
        var code = 0
        let chunk = unsafe [UInt8](unsafeUninitializedCapacity: count) { buffer, initialized in
            repeat { code = unsafe Glibc.read(file.raw, buffer.baseAddress, count) } while code < 0 && errno == EINTR
            if code < 0 { code = Int(-errno) }
            initialized = max(0, code)
        }
        if code < 0 { throw SystemError(call: "read", path: "", code: Int32(-code)) }
        return chunk
    }

    package static func writeAll(_ bytes: [UInt8], to file: Handle) throws(SystemError) {
        try checkShim(unsafe bytes.withUnsafeBytes { unsafe write($0, to: file.raw) }, "write", "")
    }

    /// Writes all bytes: 0, or -errno.
    static func write(_ bytes: UnsafeRawBufferPointer, to file: CInt) -> CInt {
        var done = 0
        while done < bytes.count {
            let count = unsafe Glibc.write(file, bytes.baseAddress.map { unsafe $0 + done }, bytes.count - done)
            if count >= 0 { done += count } else if errno != EINTR { return -errno }
        }
        return 0
    }

    /// Writes a new file with exactly this mode, whatever the umask.
    package static func writeFile(_ name: FileName, at: Handle = workingDirectory, _ content: [UInt8], mode: UInt32)
        throws
    {
        let file = try makeFile(name, at: at, mode: mode)
        try writeAll(content, to: file)
        try changeMode(of: file, mode, name.text)
    }
}
