// Writes a new blob into the store.
package import Digests
import SystemPackage

// Safety: bytes are written and hashed within one call.

/// The writer hashes the bytes as it writes them to the work area, and moves the file to its digest when it is
/// finished. It removes an unfinished file, so readers never see a partial blob.
package final class BlobWriter {
    private let folder: BlobDirectory
    private let expected: BlobDigest?
    private let expectedSize: Int64?
    private let path: FilePath
    /// A caller that writes to this descriptor directly must end with `finish(as:)`.
    let file: FileDescriptor
    private var hasher: Digests.Hasher? = Digests.Hasher(.sha256)
    private var isPlaced = false
    /// Bytes so far.
    package private(set) var size: Int64 = 0

    init(_ folder: BlobDirectory, expecting digest: BlobDigest?, size: Int64?) throws {
        self.folder = folder
        expected = digest
        expectedSize = size
        path = folder.work.temporaryPath("blob")
        file = try Disk.create(path)
    }

    deinit {
        try? file.close()
        if !isPlaced { try? Disk.remove(path) }
    }

    package func append(_ bytes: UnsafeRawBufferPointer) throws {
        size += Int64(bytes.count)
        if let expectedSize, size > expectedSize {
            throw StoreError.wrongSize(of: "a blob", expected: expectedSize, actual: size)
        }
        do { _ = try unsafe file.writeAll(bytes) } catch { throw StoreError(error, "write", path) }
        unsafe hasher?.update(bytes)
    }

    package func append(_ bytes: [UInt8]) throws {
        try unsafe bytes.withUnsafeBytes { try unsafe append($0) }
    }

    /// Checks the size and the digest, and moves the blob into the store without syncing it. Call it once.
    package func finish() throws -> (digest: BlobDigest, size: Int64) {
        guard let hasher = hasher.take() else { preconditionFailure("a blob is finished once") }
        let digest = BlobDigest(finishing: hasher)
        if let expectedSize, size != expectedSize {
            throw StoreError.wrongSize(of: "a blob", expected: expectedSize, actual: size)
        }
        if let expected, expected != digest { throw StoreError.corrupt(expected: expected, actual: digest) }
        try finish(as: digest)
        return (digest, size)
    }

    /// Finishes a blob whose expected digest became known only with the last byte. Bytes with another digest never
    /// enter the store.
    package func finish(expecting digest: BlobDigest) throws -> Int64 {
        guard let hasher = hasher.take() else { preconditionFailure("a blob is finished once") }
        let actual = BlobDigest(finishing: hasher)
        guard actual == digest else { throw StoreError.corrupt(expected: digest, actual: actual) }
        try finish(as: digest)
        return size
    }

    /// Moves the blob into the store without a check. The caller has hashed the bytes.
    func finish(as digest: BlobDigest) throws {
        try folder.place(path, as: digest)
        isPlaced = true
    }
}
