// Stores blobs by digest, each of which was verified when it was written.
package import Digests
import Glibc
import Layers
import Linux
package import SystemPackage

// Safety: buffers live for one call.

/// This is the store's directory of blobs. Blobs are not synced, so a crash of the host can leave one with its size and
/// without its bytes. `contains` and `size` cost one system call and do not detect that. A caller that skips a fetch or
/// a build because the blob is here must ask for `verifiedSize`.
package struct BlobDirectory: Sendable {
    let path: FilePath
    let partials: FilePath
    let work: WorkArea
    let verified: VerifiedBlobs
    let events: EventLog

    /// Bytes that are read and hashed at a time.
    static let chunkBytes = 256 << 10

    package func path(of digest: BlobDigest) -> FilePath { path.appending(digest.hex) }

    package func contains(_ digest: BlobDigest) -> Bool { Disk.status(of: digest.hex, in: path) != nil }

    /// Returns the digests whose blobs are absent. It avoids a `FilePath` for each, because there may be very many.
    package func missing(of digests: [BlobDigest]) -> [BlobDigest] {
        let prefix = path.string + "/"
        return digests.filter { unsafe access(prefix + $0.hex, F_OK) != 0 }
    }

    /// Bytes of the blob; nil when it is absent.
    package func size(_ digest: BlobDigest) -> Int64? { Disk.size(path(of: digest)) }

    /// Returns when the blob was stored or last passed to `read`, in Unix seconds, or nil if it is absent.
    package func lastUse(of digest: BlobDigest) -> Int64? { Disk.modified(path(of: digest)) }

    /// Counts as a use for the order of eviction.
    package func noteUse(_ digest: BlobDigest) { events.note(.used, [.blob(digest)]) }

    /// The whole blob, verified. A damaged one is removed and reported as `corrupt`.
    package func read(_ digest: BlobDigest, atMost bytesMax: Int) throws -> [UInt8] {
        let bytes = try read(digest, atMost: bytesMax, noting: UseInterval.manifest)
        noteUse(digest)
        return bytes
    }

    /// Reads the blob like `read`, but does not count as a use. Cleaners call this.
    package func look(at digest: BlobDigest, atMost bytesMax: Int) throws -> [UInt8] {
        try read(digest, atMost: bytesMax, noting: nil)
    }

    private func read(_ digest: BlobDigest, atMost bytesMax: Int, noting interval: Int64?) throws -> [UInt8] {
        let file = Disk.status(path(of: digest))?.st_ino
        guard let bytes = try Disk.read(path(of: digest), atMost: bytesMax, noting: interval) else {
            throw StoreError.absentBlob(digest)
        }
        try require(digest, is: BlobDigest(of: bytes), in: file)
        return bytes
    }

    /// A descriptor that the caller closes. What is read from it is not verified: use `openVerified`, or check the
    /// bytes where they go.
    package func open(_ digest: BlobDigest) throws -> FileDescriptor {
        do {
            let file = try FileDescriptor.open(path(of: digest), .readOnly, options: [.closeOnExec, .noFollow])
            noteUse(digest)
            return file
        } catch Errno.noSuchFileOrDirectory {
            throw StoreError.absentBlob(digest)
        } catch { throw StoreError(error, "open", path(of: digest)) }
    }

    /// Opens the blob after hashing all of it. The descriptor is at offset 0, and the caller closes it.
    package func openVerified(_ digest: BlobDigest) throws -> FileDescriptor {
        let file = try open(digest)
        do {
            let status = try Disk.status(file, path(of: digest))
            try require(digest, is: BlobDigest(finishing: Self.hash(file, path(of: digest))), in: status.st_ino)
            verified.insert(digest, status)
            return file
        } catch {
            try? file.close()
            throw error
        }
    }

    /// Hashes the blob on the disk; a damaged one is removed and reported as `corrupt`.
    package func verify(_ digest: BlobDigest) throws { try openVerified(digest).close() }

    /// Hashes the blob unless it was verified and has not changed since, and returns its size.
    private func verifyOnce(_ digest: BlobDigest, inProcess: Bool) throws -> Int64 {
        guard let status = Disk.status(of: digest.hex, in: path) else { throw StoreError.absentBlob(digest) }
        let isVerified = inProcess ? verified.isHashedHere(digest, status) : verified.contains(digest, status)
        if isVerified { return Int64(status.st_size) }
        let file = try openVerified(digest)
        defer { try? file.close() }
        return Int64(try Disk.status(file, path(of: digest)).st_size)
    }

    /// Gives the size after `verifyOnce`; nil when the blob is absent, or was damaged and is removed now.
    /// - Parameter inProcess: only a hash by this process counts, as in `verifyInProcess`.
    package func verifiedSize(_ digest: BlobDigest, inProcess: Bool = false) throws -> Int64? {
        do {
            return try verifyOnce(digest, inProcess: inProcess)
        } catch let error as StoreError where error.isMissingBlob { return nil }
    }

    /// Hashes the blob unless this process has. A reader that can't start over calls it first: the record of another process
    /// may be older than a disk error.
    package func verifyInProcess(_ digest: BlobDigest) throws { _ = try verifyOnce(digest, inProcess: true) }

    /// A disk error changes no ctime, so a reader may be the first to find it. The store then removes the blob, and the second
    /// attempt fetches or makes it again.
    package static func retryingAfterDamage<Value>(_ attempt: () async throws -> Value) async throws -> Value {
        do { return try await attempt() } catch let error as StoreError where error.isMissingBlob {
            return try await attempt()
        }
    }

    /// Moves a file whose bytes the caller has verified into the store.
    func place(_ file: FilePath, as digest: BlobDigest) throws {
        try Disk.rename(file, to: path(of: digest))
        events.note(.changed, [.blob(digest)])
        verified.insert(digest, Disk.status(of: digest.hex, in: path))
    }

    /// Moves a file of a step's layer into the store, without the owner, mode and time that it had there.
    func adopt(_ path: [UInt8], in layer: Directory, as digest: BlobDigest) throws {
        let file = try layer.openFile(path)
        try file.setMetadata(owner: geteuid(), group: getegid(), permissions: 0o600, attributes: [])
        try file.setModified(FileTime.present)
        try Directory(self.path).move(path, from: layer, to: Array(digest.hex.utf8))
        events.note(.changed, [.blob(digest)])
    }

    /// Hashes these blobs, and removes those that are damaged.
    func removeDamaged(among digests: [BlobDigest]) { for digest in digests { try? verify(digest) } }

    /// Removes the blob and throws `corrupt` if the digests differ. `inode` is that of the file that was read: a file
    /// that has replaced it meanwhile is left alone.
    private func require(_ digest: BlobDigest, is actual: BlobDigest, in inode: ino_t?) throws {
        guard digest != actual else { return }
        if Disk.status(path(of: digest))?.st_ino == inode { try remove(digest) }
        throw StoreError.corrupt(expected: digest, actual: actual)
    }

    /// Hashes `file` from its beginning.
    static func hash(_ file: FileDescriptor, _ path: FilePath) throws -> Digests.Hasher {
        var hasher = Digests.Hasher(.sha256)
        try hash(0..<Int64.max, of: file, path, into: &hasher)
        return hasher
    }

    /// Gives `hasher` these bytes of `file`, as far as there are any.
    static func hash(
        _ bytes: Range<Int64>, of file: FileDescriptor, _ path: FilePath, into hasher: inout Digests.Hasher
    ) throws {
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: chunkBytes, alignment: 16)
        defer { unsafe buffer.deallocate() }
        var offset = bytes.lowerBound
        do {
            while offset < bytes.upperBound {
                let room = unsafe UnsafeMutableRawBufferPointer(
                    rebasing: buffer[..<Int(min(Int64(chunkBytes), bytes.upperBound - offset))])
                let count = try unsafe file.read(fromAbsoluteOffset: offset, into: room)
                if count == 0 { return }
                unsafe hasher.update(UnsafeRawBufferPointer(rebasing: room[..<count]))
                offset += Int64(count)
            }
        } catch { throw StoreError(error, "read", path) }
    }

    static func digest(of bytes: Range<Int64>, in file: FileDescriptor, _ path: FilePath) throws -> BlobDigest {
        var hasher = Digests.Hasher(.sha256)
        try hash(bytes, of: file, path, into: &hasher)
        return BlobDigest(finishing: &hasher)
    }

    /// The digest of some bytes of a blob that is open as `file`: of what its file has there, which is not verified.
    package func digest(of bytes: Range<Int64>, of blob: BlobDigest, in file: FileDescriptor) throws -> BlobDigest {
        try Self.digest(of: bytes, in: file, path(of: blob))
    }

    /// Starts a blob whose bytes come piece by piece. `digest` and `size` are checked if they are given.
    package func begin(expecting digest: BlobDigest? = nil, size: Int64? = nil) throws -> BlobWriter {
        try BlobWriter(self, expecting: digest, size: size)
    }

    /// Writes a blob with what `body` appends; nothing is kept after an error. Its digest and size.
    @discardableResult
    package func write(
        expecting digest: BlobDigest? = nil, size: Int64? = nil, _ body: (BlobWriter) throws -> Void
    ) throws -> (digest: BlobDigest, size: Int64) {
        let writer = try begin(expecting: digest, size: size)
        try body(writer)
        return try writer.finish()
    }

    /// Opens a download that resumes where an earlier one stopped. Returns nil while another process or thread writes
    /// the blob, and if one has just finished it.
    package func partial(_ digest: BlobDigest, size: Int64? = nil) throws -> PartialBlob? {
        guard let partial = try PartialBlob.open(digest, size: size, in: self) else { return nil }
        guard let size, self.size(digest) == size else { return partial }
        try partial.discard()
        return nil
    }

    /// Opens a download for a caller that polls for it. If another writer holds the download and has stalled, this
    /// returns a separate one that starts at the first byte.
    package func partial(
        _ digest: BlobDigest, size: Int64, after patience: inout PartialBlobTimeout
    ) throws -> PartialBlob? {
        if let free = try partial(digest, size: size) { return free }
        guard self.size(digest) != size, isStill(digest, after: &patience) else { return nil }
        return try PartialBlob.beginBeside(digest, size: size, in: self)
    }

    /// Returns whether another writer's download of the blob has stalled.
    package func isStill(_ digest: BlobDigest, after patience: inout PartialBlobTimeout) -> Bool {
        patience.isOver(lastWrite: Disk.lastWrite(partials.appending(digest.hex)))
    }

    /// Returns whether an earlier download received parts out of order. A sequential download would discard those.
    package func isScattered(_ digest: BlobDigest, _ parts: BlobParts) -> Bool {
        Disk.size(partials.appending(digest.hex)) == parts.size
    }

    /// Opens a download whose parts arrive in any order. Returns nil while another process or thread writes the blob.
    package func scattered(_ digest: BlobDigest, _ parts: BlobParts) throws -> ScatteredBlob? {
        try ScatteredBlob.open(digest, parts, in: self)
    }

    /// Seconds after which a download that nobody goes on with is given up: 7 days.
    package static let partialSecondsMax: Int64 = 7 * 24 * 60 * 60

    /// Removes downloads that nobody holds and that got no byte for `partialSecondsMax`.
    func removeOldPartials(now: Int64) throws {
        for name in try Directory(partials).names() {
            let path = partials.appending(String(decoding: name, as: UTF8.self))
            guard path.extension == nil, Self.isOld(path, now),
                let lock = try FileLock.take(PartialBlob.lockPath(path))
            else { continue }
            // Another writer may have resumed the download before the lock was taken.
            if Self.isOld(path, now) { try Disk.remove(path) }
            lock.removeFile()
        }
    }

    private static func isOld(_ path: FilePath, _ now: Int64) -> Bool {
        Disk.modified(path).map { now - $0 > partialSecondsMax } ?? false
    }

    /// Makes the blobs survive a crash of the host. Pass all blobs of a publication in one call.
    package func sync(_ digests: [BlobDigest]) throws {
        for digest in digests {
            try verifyInProcess(digest)
            try Disk.sync(path(of: digest))
        }
        try Disk.sync(path)
    }

    /// Removes the blob. It is not an error if it is absent.
    package func remove(_ digest: BlobDigest) throws {
        try Disk.remove(path(of: digest))
        events.note(.changed, [.blob(digest)])
    }
}
