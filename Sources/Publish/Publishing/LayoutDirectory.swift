// Reads and writes the files of an OCI image layout: oci-layout, index.json and blobs (image-spec, image-layout.md).
import BlobStore
package import Digests
import Glibc
package import Images
import Layers
import Linux
package import SystemPackage

// Safety: paths are passed to system calls for the length of the call only.

/// Documents and the index are replaced atomically, so readers need no lock. A writer that changes the index must hold
/// `withLock`.
package struct LayoutDirectory: Sendable {
    /// The annotation with an entry's tag.
    package static let nameKey = ImageDocuments.referenceKey
    private static let lockTimeMax = Duration.seconds(60)

    package let path: FilePath

    package init(_ path: FilePath) { self.path = path }

    private var marker: FilePath { path.appending("oci-layout") }
    private var index: FilePath { path.appending("index.json") }
    private var blobs: FilePath { path.appending("blobs").appending("sha256") }

    package var hasMarker: Bool { Self.size(marker) != nil }
    package var hasIndex: Bool { Self.size(index) != nil }

    package func path(of blob: BlobDigest) -> FilePath { blobs.appending(blob.hex) }

    package func contains(_ blob: Descriptor) -> Bool { Self.size(path(of: blob.digest)) == blob.size }

    /// - Parameter time: Unix seconds.
    package func blobs(writtenBefore time: Int64) -> [BlobDigest] {
        ((try? Directory(blobs).names()) ?? []).compactMap { BlobDigest(hex: String(decoding: $0, as: UTF8.self)) }
            .filter {
                var status = stat()
                return unsafe stat(path(of: $0).string, &status) == 0 && status.st_mtim.tv_sec < time
            }
    }

    /// Its parent must exist.
    package func create() throws {
        try Self.makeDirectory(path)
        // The marker comes before any other file, or another writer would refuse the directory.
        try? FileDescriptor.open(
            marker, .writeOnly, options: [.create, .exclusiveCreate, .closeOnExec], permissions: .ownerReadWrite
        ).close()
        try Self.write(ImageDocuments.layoutVersion, to: marker)
        for folder in [path.appending("blobs"), blobs] { try Self.makeDirectory(folder) }
    }

    package func write(_ document: EncodedDocument) throws {
        try Self.write(document.bytes, to: path(of: document.digest))
    }

    /// Replaces the index atomically, so readers never see half an image.
    package func write(index entries: [Descriptor]) throws {
        try Self.write(ManifestIndex(mediaType: .ociIndex, manifests: entries).encoded().bytes, to: index)
    }

    /// Excludes other writers, on a file system that has locks.
    package func withLock<Value>(_ body: () throws -> Value) throws -> Value {
        let lock = try? Flock(directory: blobs)
        let deadline = ContinuousClock.now + Self.lockTimeMax
        while (try? lock?.take()) == false {
            try Task.checkCancellation()
            guard .now < deadline else {
                throw PublishingError("another process has held the lock of \(blobs) for a minute")
            }
            BlockingThreads.pause()
        }
        defer { lock?.release() }
        return try body()
    }

    /// The entries of a layout that may not exist yet. Throws for a directory with other contents.
    func knownEntries() throws -> [Descriptor] {
        guard Self.size(path) != nil, try !Directory(path).names().isEmpty else { return [] }
        guard hasMarker else {
            throw PublishingError("\(path) is not empty and is not an OCI layout: specify an empty or new directory")
        }
        return hasIndex ? try entries() : []
    }

    package func entries() throws -> [Descriptor] {
        do {
            if case .index(let found) = try ManifestDocument(Self.read(index), contentType: nil) {
                return found.manifests
            }
        } catch let error as ImageError { throw PublishingError("\(index): \(error)") }
        throw PublishingError("\(index) is not an image index")
    }

    /// A manifest or an index, verified.
    package func document(_ digest: BlobDigest) throws -> ManifestDocument {
        try ManifestDocument(bytes(of: digest, atMost: Manifest.bytesMax), contentType: nil)
    }

    /// A small blob, verified.
    package func bytes(of digest: BlobDigest, atMost bytesMax: Int) throws -> [UInt8] {
        let bytes = try Self.read(path(of: digest), atMost: bytesMax)
        guard BlobDigest(of: bytes) == digest else { throw PublishingError("\(path(of: digest)) is damaged") }
        return bytes
    }

    /// Gives a blob in pieces, unverified.
    package func read(_ blob: BlobDigest, _ take: ([UInt8]) throws -> Void) throws {
        let file = try Self.open(path(of: blob))
        var offset: Int64 = 0
        while case let piece = try file.read(offset, 1 << 20), !piece.isEmpty {
            try Task.checkCancellation()
            try take(piece)
            offset += Int64(piece.count)
        }
    }

    private static func open(_ path: FilePath) throws -> OwnedBlob {
        do { return OwnedBlob(try FileDescriptor.open(path, .readOnly, options: [.closeOnExec, .nonBlocking])) } catch {
            throw PublishingError("cannot open \(path): \(error)")
        }
    }

    private static func read(_ path: FilePath, atMost bytesMax: Int = Manifest.bytesMax) throws -> [UInt8] {
        let bytes = try open(path).read(0, bytesMax + 1)
        guard bytes.count <= bytesMax else { throw PublishingError("\(path) has more than \(bytesMax) bytes") }
        return bytes
    }

    private static func write(_ bytes: [UInt8], to path: FilePath) throws {
        let output = try OutputFile(path)
        try output.append(bytes)
        try output.finish()
    }

    /// Nil when nothing is there.
    private static func size(_ path: FilePath) -> Int64? {
        var status = stat()
        return unsafe stat(path.string, &status) == 0 ? Int64(status.st_size) : nil
    }

    private static func makeDirectory(_ path: FilePath) throws {
        guard unsafe mkdir(path.string, 0o755) == 0 || errno == EEXIST else {
            throw PublishingError("create the directory \(path): \(Errno(rawValue: errno))")
        }
    }
}
