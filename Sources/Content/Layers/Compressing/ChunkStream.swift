// Hashes a stream and compresses it in chunks, on several threads, to the same bytes on any number.
package import Digests
import Glibc
import Linux
import SystemPackage

// Safety: the ring's chunks are each touched by one thread at a time, handed over under its lock; all threads are
// joined before the ring goes away.

/// What both digests and the compression of a stream came to.
package struct CompressedStream: Hashable, Sendable {
    /// SHA-256 of what was given, and its count.
    package let content: BlobDigest
    package let contentByteCount: Int64
    /// SHA-256 of the compressed bytes, and their count.
    package let blob: BlobDigest
    package let blobByteCount: Int64
    /// Empty without a `ChunkReuse`.
    package let index: ChunkIndex
}

/// One thread, the caller's, gives bytes and takes the result, and helps to hash and compress while it would have to
/// wait. Chunks are hashed one after the other, by whichever thread is free, and compressed side by side.
/// gzip chunks are joined into one member, as some readers stop after the first. A zstd chunk is a frame.
/// Memory, however long the stream is: `chunksMax` chunks of twice `chunkBytes`, bytes and result, of which only those
/// are allocated that a stream fills. Threads start when the first chunk is full.
@safe package final class ChunkStream {
    /// Chunks that are filled, compressed or not yet given to the output at one time: one for each thread, one that is
    /// filled and one that waits for its turn meanwhile. The caller's thread alone does with one.
    package static func chunksMax(cores: Int) -> Int { cores <= 1 ? 1 : cores + 2 }

    /// No name, no time, an unknown system (RFC 1952).
    private static let gzipHeader: [UInt8] = [0x1F, 0x8B, 8, 0, 0, 0, 0, 0, 0, 0xFF]

    private let joinsChunks: Bool
    private var index = ChunkIndex()
    private let cores: Int
    private let output: (UnsafeRawBufferPointer) throws -> Void
    private let ring: ChunkRing
    private var threads: [WorkerThread] = []
    private var hasher: Digests.Hasher? = Digests.Hasher(.sha256)
    private var contentByteCount: Int64 = 0
    private var blobByteCount: Int64 = 0

    /// The compressed bytes go to `output` in order, on the thread that calls `append` and `finish`.
    package init(
        _ setting: CompressionSetting = .standard, cores: Int, reuse: ChunkReuse? = nil,
        output: @escaping (UnsafeRawBufferPointer) throws -> Void
    ) {
        self.cores = max(1, cores)
        unsafe self.output = output
        ring = ChunkRing(count: Self.chunksMax(cores: cores), setting, reuse: reuse)
        joinsChunks = setting.joinsChunks
    }

    /// The compressed bytes go to `descriptor`.
    convenience init(_ setting: CompressionSetting, cores: Int, reuse: ChunkReuse? = nil, to descriptor: FileDescriptor)
    {
        unsafe self.init(setting, cores: cores, reuse: reuse) { bytes in
            do { _ = try unsafe descriptor.writeAll(bytes) } catch let code as Errno {
                throw LayerError.system(action: "write", path: "a compressed layer", code: code)
            }
        }
    }

    deinit { stop() }

    package func append(_ bytes: UnsafeRawBufferPointer) throws {
        contentByteCount += Int64(bytes.count)
        var rest = unsafe bytes
        while unsafe !rest.isEmpty {
            let taken = unsafe ring.filling.fill(rest, cutsByContent: isJoining)
            unsafe rest = UnsafeRawBufferPointer(rebasing: rest[taken...])
            if ring.filling.isFull { try submit() }
        }
    }

    /// Call once.
    package func finish() throws -> CompressedStream {
        let isJoined = isJoining
        ring.filling.framing = isJoined ? .lastPart : .whole
        if !ring.filling.isEmpty || ring.submitted == 0 || isJoined { ring.submit() }
        while ring.hasUnwritten { try advance() }
        stop()
        let trailer = [ring.checksum.littleEndian, UInt32(truncatingIfNeeded: contentByteCount).littleEndian]
        if isJoined { try unsafe trailer.withUnsafeBytes(write) }
        guard let hasher = hasher.take() else { preconditionFailure("a stream is finished once") }
        return CompressedStream(
            content: ring.finishHash(), contentByteCount: contentByteCount, blob: BlobDigest(finishing: hasher),
            blobByteCount: blobByteCount, index: index)
    }

    /// A stream of less than one full chunk is a member as the library writes it.
    private var isJoining: Bool { joinsChunks && ring.submitted > 0 }

    private func submit() throws {
        if joinsChunks, !isJoining { try unsafe Self.gzipHeader.withUnsafeBytes(write) }
        ring.filling.framing = joinsChunks ? .part : .whole
        ring.submit()
        if threads.isEmpty {
            // The caller is one of the threads, and does all when there are no others.
            threads = (1..<cores).compactMap { _ in WorkerThread { [ring] in ring.work() } }
        }
        while !ring.canFill { try advance() }
    }

    /// Writes the oldest chunk if it is done, else helps, else waits.
    private func advance() throws {
        guard let chunk = ring.takeOldestDone() else { return ring.helpOrWait() }
        defer { ring.free() }
        let bytes = try unsafe chunk.compressed()
        if let digest = chunk.digest { unsafe index.add(bytes, of: digest, at: blobByteCount) }
        try unsafe write(bytes)
    }

    private func write(_ bytes: UnsafeRawBufferPointer) throws {
        unsafe hasher?.update(bytes)
        blobByteCount += Int64(bytes.count)
        try unsafe output(bytes)
    }

    private func stop() {
        ring.stop()
        for thread in threads { thread.join() }
        threads = []
    }
}
