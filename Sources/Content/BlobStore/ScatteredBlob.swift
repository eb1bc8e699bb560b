// Stores a download whose parts arrive in any order, and verifies each part before it is written.
package import Digests
import Synchronization
package import SystemPackage

// Safety: buffers live for one call.

/// The download uses `partial/<hex>` and its lock like a `PartialBlob`, which starts over on such a file. The file has
/// the blob's full length from the start, with holes. No record says which parts are present, so none can be wrong:
/// after a stop or a crash, a part is present if its bytes have its digest.
package final class ScatteredBlob: Sendable {
    /// This is the hash of the blob's leading parts, which grows part by part.
    private struct Hashed: ~Copyable {
        var hasher = Digests.Hasher(.sha256)
        var count = 0
    }

    package let digest: BlobDigest
    package let parts: BlobParts
    /// The number of leading parts that an earlier download may have written, and that must be checked.
    package let foundCount: Int
    private let folder: BlobDirectory
    private let path: FilePath
    private let file: FileDescriptor
    private let lock: FileLock
    private let there: Mutex<PartSet>
    private let hashed = Mutex(Hashed())

    private init(
        _ digest: BlobDigest, _ parts: BlobParts, _ folder: BlobDirectory, _ file: FileDescriptor, _ lock: FileLock
    ) throws {
        self.digest = digest
        self.parts = parts
        self.folder = folder
        self.file = file
        self.lock = lock
        path = folder.partials.appending(digest.hex)
        there = Mutex(PartSet(count: parts.count))
        let found = try Disk.size(file, path)
        foundCount = found >= parts.size ? parts.count : Int(found / BlobParts.byteCount)
        do { try file.resize(to: parts.size) } catch { throw StoreError(error, "resize", path) }
    }

    deinit { try? file.close() }

    static func open(_ digest: BlobDigest, _ parts: BlobParts, in folder: BlobDirectory) throws -> ScatteredBlob? {
        guard let (file, lock) = try PartialBlob.file(digest, in: folder) else { return nil }
        return try ScatteredBlob(digest, parts, folder, file, lock)
    }

    /// Parts whose bytes are there and were checked.
    package var present: PartSet { there.withLock { $0 } }

    /// Marks the part as present if the bytes from an earlier download have the expected digest.
    package func check(_ part: Int, is expected: BlobDigest) throws {
        guard try BlobDirectory.digest(of: parts.bytes(of: part), in: file, path) == expected else { return }
        there.withLock { $0.insert(part) }
    }

    /// Writes a part, or returns false without writing if its digest is wrong. Any thread may call it, even
    /// concurrently for the same part.
    package func put(_ bytes: [UInt8], as part: Int, expecting expected: BlobDigest) throws -> Bool {
        let place = parts.bytes(of: part)
        guard bytes.count == place.count, BlobDigest(of: bytes) == expected else { return false }
        do {
            _ = try unsafe bytes.withUnsafeBytes { try unsafe file.writeAll(toAbsoluteOffset: place.lowerBound, $0) }
        } catch { throw StoreError(error, "write", path) }
        there.withLock { $0.insert(part) }
        // If another thread is hashing, this part is left to that thread or to `finish`.
        _ = try hashed.withLockIfAvailable { hashed in
            if hashed.count == part {
                hashed.hasher.update(bytes)
                hashed.count += 1
            }
            try hash(&hashed)
        }
        return true
    }

    /// Extends the hash over the leading parts that are present.
    private func hash(_ hashed: inout Hashed) throws {
        while hashed.count < parts.count, there.withLock({ $0.contains(hashed.count) }) {
            try BlobDirectory.hash(parts.bytes(of: hashed.count), of: file, path, into: &hashed.hasher)
            hashed.count += 1
        }
    }

    /// A second descriptor, which stays readable after `finish`; the caller closes it. Bytes of parts that are `present`
    /// are there; the blob is not verified until `finish` came back.
    package func reader() throws -> FileDescriptor {
        do { return try file.duplicate() } catch { throw StoreError(error, "open", path) }
    }

    /// Verifies the blob and moves it into the store. Wrong bytes are removed and reported as `corrupt`. Call it once,
    /// after all writes have ended.
    package func finish() throws {
        let here = there.withLock { there in
            (0..<parts.count).reduce(Int64(0)) { $0 + (there.contains($1) ? Int64(parts.bytes(of: $1).count) : 0) }
        }
        guard here == parts.size else {
            throw StoreError.wrongSize(of: "blob \(digest)", expected: parts.size, actual: here)
        }
        let actual = try hashed.withLock { hashed in
            try hash(&hashed)
            return BlobDigest(finishing: &hashed.hasher)
        }
        if actual == digest {
            try folder.place(path, as: digest)
        } else {
            try Disk.remove(path)
        }
        lock.removeFile()
        guard actual == digest else { throw StoreError.corrupt(expected: digest, actual: actual) }
    }
}
