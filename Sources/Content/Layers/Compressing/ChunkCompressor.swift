// Which library compresses for a setting, and how the store names it.
import Digests
import Images

// Safety: a compressor reads and writes only within the buffers of the call.

enum ChunkFraming {
    /// A gzip member or a zstd frame.
    case whole
    /// Deflate blocks that end on a byte, none of them final (RFC 1951).
    case part
    /// Deflate blocks that end a member's data.
    case lastPart
}

/// A library's working memory, for one thread.
protocol ChunkCompressor: AnyObject {
    /// Gives the count of bytes written. They do not depend on what it compressed before.
    func compress(
        _ input: UnsafeMutableRawBufferPointer, into output: UnsafeMutableRawBufferPointer, as framing: ChunkFraming
    ) throws(CompressionError) -> Int
}

/// The compressor of the format `none` passes its input on.
private final class ChunkCopier: ChunkCompressor {
    func compress(
        _ input: UnsafeMutableRawBufferPointer, into output: UnsafeMutableRawBufferPointer, as framing: ChunkFraming
    ) -> Int {
        unsafe output.copyMemory(from: UnsafeRawBufferPointer(input))
        return input.count
    }
}

package struct CompressionError: Error, Equatable, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }
}

extension CompressionSetting {
    /// isa-l is the fastest, but none of its levels is as small as zlib's default.
    private enum Library: String, CaseIterable {
        case isal = "isa-l"
        case libdeflate, zstd, copy

        var format: LayerCompression {
            switch self {
            case .isal, .libdeflate: .gzip
            case .zstd: .zstd
            case .copy: .uncompressed
            }
        }
    }

    private var library: Library {
        switch format {
        case .gzip: level == 1 ? .isal : .libdeflate
        case .zstd: .zstd
        case .uncompressed: .copy
        }
    }

    func makeCompressor() throws(CompressionError) -> any ChunkCompressor {
        switch library {
        case .isal: ISALCompressor()
        case .libdeflate: try DeflateCompressor(level: level)
        case .zstd: try ZstdCompressor(level: level)
        case .copy: ChunkCopier()
        }
    }

    /// Throws when this host lacks the library.
    package func checkLibrary() throws(CompressionError) { _ = try makeCompressor() }

    /// Names what decides the compressed bytes: library, level, chunking, and a digest of what the library makes of a
    /// fixed text, which differs where another version or another processor's code path gives other bytes.
    package var compressor: String {
        let fingerprint =
            switch library {
            case .isal: Self.isalFingerprint
            case .libdeflate: Self.deflateFingerprint
            case .zstd: Self.zstdFingerprint
            case .copy: "tar"
            }
        return "\(library.rawValue)-\(level)-\(joinsChunks ? "joined" : "\(chunkBytes >> 20)MiB")-\(fingerprint)"
    }

    /// The setting of a `compressor` of any library version; nil for any other text.
    package init?(compressor: String) {
        for library in Library.allCases where compressor.hasPrefix(library.rawValue + "-") {
            guard let level = Int(compressor.dropFirst(library.rawValue.count + 1).prefix { $0 != "-" }) else { break }
            self.init(library.format, level: level)
            return
        }
        return nil
    }

    private static let isalFingerprint = fingerprint(of: standard)
    private static let deflateFingerprint = fingerprint(of: Self(.gzip, level: 6))
    private static let zstdFingerprint = fingerprint(of: Self(.zstd, level: 3))
    private static let fingerprintBytes = 64 << 10

    private static func fingerprint(of setting: Self?) -> String {
        guard let setting else { return "unknown" }
        var text: [UInt8] = []
        var state: UInt32 = 1
        for _ in 0..<fingerprintBytes {
            state = state &* 1_664_525 &+ 1_013_904_223
            text.append(UInt8(truncatingIfNeeded: state >> 28))
        }
        let chunk = Chunk(setting)
        _ = unsafe text.withUnsafeBytes { unsafe chunk.fill($0) }
        var compressor: (any ChunkCompressor)?
        chunk.compress(with: &compressor)
        return (try? unsafe BlobDigest(of: Array(chunk.compressed())).short) ?? "unknown"
    }
}
