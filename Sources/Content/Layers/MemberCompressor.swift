// Which library compresses for a setting, and how the store names it.
import Digests

// Safety: a compressor reads and writes only within the buffers of the call.

/// A library's working memory, for one thread.
protocol MemberCompressor: AnyObject {
    /// Writes `input` as one whole gzip member or zstd frame, whatever it compressed before; the count of bytes written.
    func compress(
        _ input: UnsafeMutableRawBufferPointer, into output: UnsafeMutableRawBufferPointer
    ) throws(CompressionError) -> Int
}

package struct CompressionError: Error, Equatable, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }
}

extension CompressionSetting {
    /// isa-l is the fastest, but none of its levels is as small as zlib's default.
    private enum Library: String {
        case isal = "isa-l"
        case libdeflate, zstd
    }

    private var library: Library { format == .zstd ? .zstd : self == .standard ? .isal : .libdeflate }

    func makeCompressor() throws(CompressionError) -> any MemberCompressor {
        switch library {
        case .isal: ISALCompressor()
        case .libdeflate: try DeflateCompressor(level: level)
        case .zstd: try ZstdCompressor(level: level)
        }
    }

    /// Throws when this host lacks the library.
    package func checkLibrary() throws(CompressionError) { _ = try makeCompressor() }

    /// Names what decides the compressed bytes: library, level, member size, and a digest of what the library makes of a
    /// fixed text, which differs where another version or another processor's code path gives other bytes.
    package var compressor: String {
        let fingerprint =
            switch library {
            case .isal: Self.isalFingerprint
            case .libdeflate: Self.deflateFingerprint
            case .zstd: Self.zstdFingerprint
            }
        return "\(library.rawValue)-\(level)-\(memberBytes >> 20)MiB-\(fingerprint)"
    }

    /// The setting of a `compressor` of any library version; nil for any other text.
    package init?(compressor: String) {
        for library in [Library.isal, .libdeflate, .zstd] where compressor.hasPrefix(library.rawValue + "-") {
            guard let level = Int(compressor.dropFirst(library.rawValue.count + 1).prefix { $0 != "-" }) else { break }
            self.init(library == .zstd ? .zstd : .gzip, level: level)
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
        let member = Member(setting)
        _ = unsafe text.withUnsafeBytes { unsafe member.fill($0) }
        var compressor: (any MemberCompressor)?
        member.compress(with: &compressor)
        return (try? unsafe BlobDigest(of: Array(member.compressed())).short) ?? "unknown"
    }
}
