// Reads a given number of bytes from a file or a pipe.
package import SystemPackage

// Safety: the buffer is borrowed for one call.

extension FileDescriptor {
    /// Fewer than `count` bytes only at the end of the file.
    package func read(upTo count: Int) throws -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: count)
        var filled = 0
        while filled < count {
            let added = try unsafe bytes[filled...].withUnsafeMutableBytes { try unsafe read(into: $0) }
            guard added > 0 else { break }
            filled += added
        }
        bytes.removeLast(count - filled)
        return bytes
    }
}
