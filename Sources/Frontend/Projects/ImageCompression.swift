// `compression` of an image, or of `build` in the meta section.
package import Images

/// All layers of the image get the format, also those of its base.
package struct ImageCompression: Sendable, Hashable {
    package let format: LayerCompression
    /// Nil leaves the format's default.
    package let level: Int?

    package init(format: LayerCompression, level: Int? = nil) {
        self.format = format
        self.level = level
    }
}

extension ImageCompression {
    /// Nil where `parent` sets neither a format nor a level.
    init?(_ parent: FieldReader) throws(ConfigError) {
        guard let fields = try parent.fields("compression") else { return nil }
        try fields.allow(["format", "level"])
        let level = try fields.int("level")
        guard let name = try fields.string("format") ?? level.map({ _ in "gzip" }) else { return nil }
        guard let format = LayerCompression(rawValue: name) else {
            throw fields.error("format", "unknown compression format `\(name)`.", hint: "Write gzip, zstd or none.")
        }
        let levels = format == .uncompressed ? nil : format.levels
        if let level, levels?.contains(level) != true {
            throw fields.error(
                "level", "the format `\(name)` has no level \(level).",
                hint: levels.map { "Write \($0.lowerBound) to \($0.upperBound)." } ?? "Remove `level`.")
        }
        self.init(format: format, level: level)
    }
}
