// Copies a layer's tar with one modification time for all entries.
package import Digests
import Linux
package import SystemPackage

// Safety: bytes are handed on within one call and not kept.

/// For layers that `LayerWriter` made: of another builder's, whatever `TarEntry` does not hold would be lost.
package enum LayerDating {
    package static func copy(
        _ source: ByteSource, expecting diffID: BlobDigest, dated seconds: Int64, as setting: CompressionSetting,
        to descriptor: FileDescriptor, cores: Int, checkpoint: Checkpoint
    ) throws -> CompressedStream {
        let plain = try Compression.undone(source, allowed: Compression.ofLayers, limits: .standard)
        let counter = TarCounter()
        let hashed = unsafe ByteSource { buffer in
            let count = try unsafe plain.read(buffer)
            unsafe counter.take(UnsafeRawBufferPointer(rebasing: buffer[..<count]))
            return count
        }
        let reader = try TarReader(hashed, limits: .standard)
        let chunks = ChunkStream(setting, cores: cores, to: descriptor)
        let writer = try unsafe TarWriter { try unsafe chunks.append($0) }
        while var entry = try reader.next() {
            try checkpoint()
            entry.modified = FileTime(seconds: seconds)
            try writer.begin(entry)
            var written: Int64 = 0
            try unsafe reader.forEachPiece { piece, offset in
                try checkpoint()
                guard offset == written else {
                    throw LayerError.refused(entry: PathText.printable(entry.path), reason: "it is a sparse entry")
                }
                try unsafe writer.append(piece)
                written += Int64(piece.count)
            }
        }
        try reader.finish()
        try writer.close()
        let actual = counter.finish()
        guard actual == diffID else { throw LayerError.wrongDiffID(expected: diffID, actual: actual) }
        return try chunks.finish()
    }
}
