// The format and level in which layers are compressed.
import Glibc
package import Images

package struct CompressionSetting: Hashable, Sendable, CustomStringConvertible {
    package let format: LayerCompression
    package let level: Int

    /// Whether the chunks form one gzip member. Otherwise each is a member or a zstd frame, and all have the same size.
    let joinsChunks: Bool

    /// gzip at level 1.
    package static let standard = CompressionSetting(joinsChunks: true)
    /// The standard of releases up to 917a0f25, only for making one of their blobs again.
    package static let separateMembers = CompressionSetting(joinsChunks: false)

    private init(joinsChunks: Bool) {
        format = .gzip
        level = LayerCompression.gzip.defaultLevel
        self.joinsChunks = joinsChunks
    }

    /// Nil when the format has no such level.
    package init?(_ format: LayerCompression, level: Int) {
        guard format.levels.contains(level) else { return nil }
        self.format = format
        self.level = level
        joinsChunks = format == .gzip
    }

    /// Reads a `description`.
    package init?(_ text: String) {
        let words = text.split(separator: ":", omittingEmptySubsequences: false)
        guard words.count == 2, let format = LayerCompression(rawValue: String(words[0])), let level = Int(words[1])
        else {
            return nil
        }
        self.init(format, level: level)
    }

    /// As nodes exchange it: `zstd:3`.
    package var description: String { "\(format):\(level)" }

    /// The most uncompressed bytes of a chunk: another size would be another blob. zstd finds matches megabytes back, deflate
    /// only 32 KiB.
    package var chunkBytes: Int { format == .zstd ? 4 << 20 : 1 << 20 }

    /// Threads for one layer. Two keep up with reading and hashing in the standard setting; the others are slower.
    package var threads: Int { self == .standard ? 2 : min(max(sysconf(CInt(_SC_NPROCESSORS_ONLN)), 2), 4) }
}
