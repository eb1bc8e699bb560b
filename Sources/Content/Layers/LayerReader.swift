// Unpacks an OCI layer into the form of an overlay's upper directory, checking its diff id on the way.
package import Digests
import Linux
package import SystemPackage

// Safety: the buffer lives for one call.

package struct UnpackedLayer: Hashable, Sendable {
    /// SHA-256 of the uncompressed bytes, from the first to the last.
    package let diffID: BlobDigest
    /// Count of the uncompressed bytes.
    package let byteCount: Int64
    package let entryCount: Int64
    /// Paths of directories that it has and says nothing of: they are as the layers below have them.
    package let impliedDirectories: Set<[UInt8]>
}

package struct LayerReader {
    private let limits: LayerLimits
    private let checkpoint: Checkpoint

    package init(limits: LayerLimits = .standard, checkpoint: @escaping Checkpoint = {}) {
        self.limits = limits
        self.checkpoint = checkpoint
    }

    /// Makes the directory `path`, which must not exist, and unpacks into it: tar, plain or in gzip or zstd, told by
    /// its first bytes. After an error nothing is left there; a process that is killed leaves a part, so `path` should
    /// lie in a work area.
    package func extract(
        from source: ByteSource, into path: FilePath, expecting diffID: BlobDigest?
    ) throws -> UnpackedLayer {
        guard let name = path.lastComponent else {
            throw LayerError.unfit(path: path.string, reason: "it has no name")
        }
        let parent = try Directory(path.removingLastComponent())
        let bytes = Array(name.string.utf8)
        guard try parent.makeDirectory(bytes) else {
            throw LayerError.system(action: "create directory", path: path.string, code: .fileExists)
        }
        do {
            return try unpack(source, into: try parent.child(bytes), expecting: diffID)
        } catch {
            try? parent.removeTree(bytes)
            throw error
        }
    }

    /// Writes the same tar to `descriptor` under another setting: the bytes that `LayerWriter` would make of it.
    package func recompress(
        _ source: ByteSource, expecting diffID: BlobDigest, as setting: CompressionSetting,
        to descriptor: FileDescriptor, cores: Int
    ) throws -> CompressedStream {
        let chunks = ChunkStream(setting, cores: cores, to: descriptor)
        try unsafe readUncompressed(source) { try unsafe chunks.append($0) }
        let stream = try chunks.finish()
        guard stream.content == diffID else { throw LayerError.wrongDiffID(expected: diffID, actual: stream.content) }
        return stream
    }

    /// SHA-256 of the uncompressed bytes, without unpacking them.
    package func diffID(of source: ByteSource) throws -> BlobDigest { try measure(source).diffID }

    /// The same with their count.
    package func measure(_ source: ByteSource) throws -> (diffID: BlobDigest, byteCount: Int64) {
        let counter = TarCounter()
        try unsafe readUncompressed(source, counter.take)
        return (counter.finish(), counter.byteCount)
    }

    private func readUncompressed(_ source: ByteSource, _ sink: (UnsafeRawBufferPointer) throws -> Void) throws {
        let plain = try Compression.undone(source, allowed: Compression.ofLayers, limits: limits)
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: Self.chunkBytes, alignment: 16)
        defer { unsafe buffer.deallocate() }
        while true {
            try checkpoint()
            let count = try unsafe plain.read(buffer)
            if count == 0 { return }
            try unsafe sink(UnsafeRawBufferPointer(rebasing: buffer[..<count]))
        }
    }

    /// Bytes that are hashed at a time.
    private static let chunkBytes = 256 << 10

    private func unpack(
        _ source: ByteSource, into root: Directory, expecting expected: BlobDigest?
    ) throws -> UnpackedLayer {
        let plain = try Compression.undone(source, allowed: Compression.ofLayers, limits: limits)
        let counter = TarCounter()
        let hashed = counter.counting(plain)
        try root.file().setMetadata(owner: 0, group: 0, permissions: Self.topPermissions, attributes: [])
        let unpacker = Unpacker(root: root, form: .layer, limits: limits, checkpoint: checkpoint)
        let entryCount = try ReadAhead.reading(hashed) { source in
            let reader = try TarReader(source, limits: limits)
            let entryCount = try unpacker.run(reader)
            try reader.finish()
            return entryCount
        }
        let diffID = counter.finish()
        if let expected, expected != diffID { throw LayerError.wrongDiffID(expected: expected, actual: diffID) }
        return UnpackedLayer(
            diffID: diffID, byteCount: counter.byteCount, entryCount: entryCount, impliedDirectories: unpacker.implied)
    }

    /// Permissions of a layer's top when it says nothing of it.
    private static let topPermissions: UInt32 = 0o755
}
