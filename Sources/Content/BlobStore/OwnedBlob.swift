// Keeps a blob open for its readers.
package import SystemPackage

/// The blob can be read from any offset. Its file is closed with the last reference to this object.
package final class OwnedBlob: Sendable {
    private let file: FileDescriptor

    package init(_ file: FileDescriptor) { self.file = file }

    deinit { try? file.close() }

    /// At most `count` bytes from `offset`; fewer at the end.
    package func read(_ offset: Int64, _ count: Int) throws -> [UInt8] {
        try unsafe [UInt8](unsafeUninitializedCapacity: count) { buffer, filled in
            filled = try unsafe file.read(fromAbsoluteOffset: offset, into: UnsafeMutableRawBufferPointer(buffer))
        }
    }
}
