// Stores a download that can be resumed.
package import Digests
package import SystemPackage

// Safety: bytes are written and hashed within one call.

/// The received bytes stay in `partial/<hex>` when this object is dropped, and are hashed again before the rest is
/// added. Its lock is a file beside it, which is held while the object lives. A second download of the same blob lies
/// in the process's work area, has no lock, and is removed when it is dropped.
package final class PartialBlob {
    package let digest: BlobDigest
    /// Bytes on the disk: where the next `append` goes, and where a request should start.
    package private(set) var offset: Int64
    private let size: Int64?
    private let folder: BlobDirectory
    private let path: FilePath
    private let file: FileDescriptor
    private let lock: FileLock?
    private var hasher: PipelinedHasher?

    private init(
        _ digest: BlobDigest, size: Int64?, folder: BlobDirectory, path: FilePath, file: FileDescriptor, lock: FileLock?
    ) throws {
        self.digest = digest
        self.size = size
        self.folder = folder
        self.path = path
        self.file = file
        self.lock = lock
        offset = try Disk.size(file, path)
        if let size, try offset > size || offset == size && !Self.isWhole(digest, file, path) {
            try Self.cut(file, path)
            offset = 0
        }
        hasher = PipelinedHasher(continuing: try BlobDirectory.hash(file, path))
    }

    /// A file that is as long as the blob and is not the blob has holes, which a `ScatteredBlob` left, or wrong bytes.
    private static func isWhole(_ digest: BlobDigest, _ file: FileDescriptor, _ path: FilePath) throws -> Bool {
        digest == BlobDigest(finishing: try BlobDirectory.hash(file, path))
    }

    deinit {
        try? file.close()
        if lock == nil { try? Disk.remove(path) }
    }

    static func open(_ digest: BlobDigest, size: Int64?, in folder: BlobDirectory) throws -> PartialBlob? {
        guard let (file, lock) = try file(digest, in: folder) else { return nil }
        let path = folder.partials.appending(digest.hex)
        return try PartialBlob(digest, size: size, folder: folder, path: path, file: file, lock: lock)
    }

    /// Starts a second download of the blob from its first byte, in the work area.
    static func beginBeside(_ digest: BlobDigest, size: Int64?, in folder: BlobDirectory) throws -> PartialBlob {
        let path = folder.work.temporaryPath("partial")
        return try PartialBlob(digest, size: size, folder: folder, path: path, file: Disk.create(path), lock: nil)
    }

    /// Opens and locks the file of a download. Returns nil while another process or thread holds it.
    static func file(_ digest: BlobDigest, in folder: BlobDirectory) throws -> (FileDescriptor, FileLock)? {
        let path = folder.partials.appending(digest.hex)
        guard let lock = try FileLock.take(lockPath(path)) else { return nil }
        do {
            let file = try FileDescriptor.open(
                path, .readWrite, options: [.create, .closeOnExec, .noFollow],
                permissions: [.ownerRead, .ownerWrite])
            return (file, lock)
        } catch { throw StoreError(error, "open", path) }
    }

    static func lockPath(_ path: FilePath) -> FilePath { FilePath(path.string + ".lock") }

    private static func cut(_ file: FileDescriptor, _ path: FilePath) throws {
        do { try file.resize(to: 0) } catch { throw StoreError(error, "cut", path) }
    }

    /// Returns a second descriptor, which stays readable after `finish` and which the caller closes. The bytes before
    /// `offset` are present, but unverified until `finish` has returned.
    package func reader() throws -> FileDescriptor {
        do {
            return try file.duplicate()
        } catch { throw StoreError(error, "open", path) }
    }

    package func append(_ bytes: [UInt8]) throws {
        try unsafe bytes.withUnsafeBytes { try unsafe write($0) }
        hasher?.update(bytes)
    }

    private func write(_ bytes: UnsafeRawBufferPointer) throws {
        if let size, offset + Int64(bytes.count) > size {
            throw StoreError.wrongSize(
                of: "blob \(digest)", expected: size, actual: offset + Int64(bytes.count))
        }
        do {
            _ = try unsafe file.writeAll(toAbsoluteOffset: offset, bytes)
        } catch { throw StoreError(error, "write", path) }
        offset += Int64(bytes.count)
    }

    /// Discards the received bytes because their source is not trusted. The next `append` starts at offset 0.
    package func restart() throws {
        try Self.cut(file, path)
        offset = 0
        hasher = PipelinedHasher()
    }

    /// Verifies the blob and moves it into the store. Wrong bytes are removed and reported as `corrupt`. Call it once.
    package func finish() throws {
        guard let hasher = hasher.take() else { preconditionFailure("a blob is finished once") }
        if let size, offset != size {
            throw StoreError.wrongSize(of: "blob \(digest)", expected: size, actual: offset)
        }
        let actual = hasher.finish()
        if actual == digest {
            try folder.place(path, as: digest)
        } else {
            try Disk.remove(path)
        }
        lock?.removeFile()
        guard actual == digest else { throw StoreError.corrupt(expected: digest, actual: actual) }
    }

    /// Removes what was received, because its source is not to be believed or its space is needed.
    package func discard() throws {
        try Disk.remove(path)
        lock?.removeFile()
    }
}
