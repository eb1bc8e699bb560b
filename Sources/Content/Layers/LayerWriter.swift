// Turns an overlay's upper directory into an OCI layer: always the same bytes for the same tree.
package import Digests
import Linux
package import SystemPackage

// Safety: bytes are handed on within one call and not kept.

/// What times the entries of a layer bear.
package enum LayerTimes: Hashable, Sendable {
    /// The files' own, in whole seconds: fractions would cost a pax header for each file, and a tree that was unpacked
    /// elsewhere from a layer with whole seconds must give the same layer again. Cutting never makes a target look
    /// older than its source to `make`, and Python compares whole seconds.
    case kept
    /// The same for all, in seconds since 1970.
    case fixed(Int64)

    func time(of seconds: Int64) -> FileTime {
        switch self {
        case .kept: FileTime(seconds: seconds)
        case .fixed(let seconds): FileTime(seconds: seconds)
        }
    }
}

/// Where the entries of a layer are read from.
package enum LayerFiles {
    /// An overlay's upper directory.
    case directory(FilePath)
    case listed(LayerList, ContentFiles)
}

package struct LayerSummary: Hashable, Sendable {
    /// SHA-256 of the uncompressed tar.
    package let diffID: BlobDigest
    /// Bytes of the uncompressed tar.
    package let byteCount: Int64
    package let entryCount: Int64
    package let times: LayerTimes

    /// True when nothing was changed: such a layer is left out of an image.
    package var isEmpty: Bool { entryCount == 0 }

    package init(diffID: BlobDigest, byteCount: Int64, entryCount: Int64, times: LayerTimes) {
        self.diffID = diffID
        self.byteCount = byteCount
        self.entryCount = entryCount
        self.times = times
    }
}

package struct CompressedLayer: Hashable, Sendable {
    package let summary: LayerSummary
    /// SHA-256 of the compressed bytes.
    package let blob: BlobDigest
    /// Count of the compressed bytes.
    package let blobByteCount: Int64
    package let index: ChunkIndex
}

package struct LayerWriter {
    private let times: LayerTimes
    private let limits: LayerLimits
    private let checkpoint: Checkpoint

    package init(times: LayerTimes, limits: LayerLimits = .standard, checkpoint: @escaping Checkpoint = {}) {
        self.times = times
        self.limits = limits
        self.checkpoint = checkpoint
    }

    /// Hashes the layer of the upper directory at `path` and keeps nothing of it.
    package func summarize(_ path: FilePath) throws -> LayerSummary { try summarize(.directory(path)) }

    package func summarize(_ files: LayerFiles) throws -> LayerSummary { try unsafe writeEscaping(files) { _ in } }

    /// Hashes the layer of the upper directory at `path`; its bytes go to `sink`, in order.
    package func write(
        _ path: FilePath, to sink: (UnsafeRawBufferPointer) throws -> Void
    ) throws -> LayerSummary {
        try unsafe withoutActuallyEscaping(sink) { try unsafe writeEscaping(.directory(path), to: $0) }
    }

    private func writeEscaping(
        _ files: LayerFiles, to sink: @escaping (UnsafeRawBufferPointer) throws -> Void
    ) throws -> LayerSummary {
        let counter = TarCounter()
        let count = unsafe try writeTar(of: files) { bytes in
            unsafe counter.take(bytes)
            try unsafe sink(bytes)
        }
        return LayerSummary(diffID: counter.finish(), byteCount: counter.byteCount, entryCount: count, times: times)
    }

    /// Gives the number of entries.
    private func writeTar(of files: LayerFiles, to sink: @escaping (UnsafeRawBufferPointer) throws -> Void) throws
        -> Int64
    {
        let writer = unsafe try TarWriter(sink)
        let count: Int64
        switch files {
        case .directory(let path):
            let walk = try LayerWalk(Directory(path), writer, times: times, limits: limits, checkpoint: checkpoint)
            try walk.run()
            count = walk.entryCount
        case .listed(let list, let contents):
            try ListWriter(list, reading: contents, checkpoint: checkpoint).write(to: writer, times: times)
            count = Int64(list.entries.count)
        }
        try writer.close()
        return count
    }

    /// The same in one pass with compression: chunks go to `descriptor`, whose bytes do not depend
    /// on `cores`, the number of threads that hash and compress (this one, which also reads the files, included). A
    /// layer of less than one chunk starts none. Memory does not grow with the layer's bytes: see `ChunkStream`.
    package func writeCompressed(
        _ files: LayerFiles, as setting: CompressionSetting = .standard, to descriptor: FileDescriptor, cores: Int,
        reuse: ChunkReuse? = nil
    ) throws -> CompressedLayer {
        let chunks = ChunkStream(setting, cores: cores, reuse: reuse, to: descriptor)
        let count = try unsafe writeTar(of: files) { try unsafe chunks.append($0) }
        let stream = try chunks.finish()
        let summary = LayerSummary(
            diffID: stream.content, byteCount: stream.contentByteCount, entryCount: count, times: times)
        return CompressedLayer(
            summary: summary, blob: stream.blob, blobByteCount: stream.blobByteCount, index: stream.index)
    }
}

/// Hashes and counts the uncompressed bytes.
final class TarCounter {
    private(set) var byteCount: Int64 = 0
    private var hasher: Digests.Hasher? = Digests.Hasher(.sha256)

    func take(_ bytes: UnsafeRawBufferPointer) {
        unsafe hasher?.update(bytes)
        byteCount += Int64(bytes.count)
    }

    /// Takes all that is read from `source`.
    func counting(_ source: ByteSource) -> ByteSource {
        unsafe ByteSource { [self] buffer in
            let count = try unsafe source.read(buffer)
            unsafe take(UnsafeRawBufferPointer(rebasing: buffer[..<count]))
            return count
        }
    }

    func finish() -> BlobDigest {
        guard let hasher = hasher.take() else { preconditionFailure("a layer is finished once") }
        return BlobDigest(finishing: hasher)
    }
}
