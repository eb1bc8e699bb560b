// The values of --compression and --compression-level.
import CommandSupport
import Images
package import Layers

package struct CompressionOptions: Sendable {
    private let format: String?
    private let level: String?

    package init(format: String? = nil, level: String? = nil) {
        self.format = format
        self.level = level
    }

    /// Nil when neither flag is given.
    package func setting() throws -> CompressionSetting? {
        guard format != nil || level != nil else { return nil }
        let name = format ?? CompressionSetting.standard.format.rawValue
        guard let format = LayerCompression(rawValue: name) else {
            throw UsageError("--compression=\(name): must be gzip, zstd or none")
        }
        if format == .uncompressed, let level {
            throw UsageError("--compression-level=\(level): the format none has no level: remove the flag")
        }
        let text = level ?? String(format.defaultLevel)
        guard let setting = Int(text).flatMap({ CompressionSetting(format, level: $0) }) else {
            throw UsageError(
                "--compression-level=\(text): must be an integer from \(format.levels.lowerBound) to "
                    + "\(format.levels.upperBound) for \(format)")
        }
        try setting.checkLibrary()
        return setting
    }
}
