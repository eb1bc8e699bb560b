// What every image document is read against: the project's defaults, the caller's wishes, giterminism.
import Images

struct DocumentContext {
    let source: ConfigSource
    let options: ProjectOptions
    let giterminism: Giterminism
    let meta: ProjectMeta
    /// `--platform`; not empty: forced for all images.
    let forcedPlatforms: [Platform]

    func platforms(of fields: FieldReader) throws(ConfigError) -> [Platform] {
        let named = try namedPlatforms(of: fields)
        return named.isEmpty ? [options.hostPlatform] : named
    }

    /// Returns the forced platforms, or else the image section's own, or else the project's.
    func namedPlatforms(of fields: FieldReader) throws(ConfigError) -> [Platform] {
        let written = try fields.platforms(host: options.hostPlatform)
        return [forcedPlatforms, written].first { !$0.isEmpty } ?? meta.platforms
    }

    /// The project's spec applies to final images only.
    func imageSpec(written: ImageSpec?, isFinal: Bool) -> ImageSpec? {
        guard !options.skipsImageSpec else { return nil }
        guard isFinal, let project = meta.imageSpec else { return written }
        return project.merged(into: written)
    }

    /// For what a boolean of the giterminism file would allow, and does not.
    func requireLoose(_ node: YAMLNode, _ what: String, orSet rule: String) throws(ConfigError) {
        guard !options.looseGiterminism else { return }
        throw source.error(
            node, "\(what) is not allowed by giterminism.",
            hint: "Set \(rule) to true in \(options.giterminismPath), or use --loose-giterminism.")
    }

    func forbidden(_ node: YAMLNode, _ what: String, by rule: String) -> ConfigError {
        source.error(
            node, "\(what) is not allowed by giterminism.",
            hint: "Add it to \(rule) of \(options.giterminismPath), or use --loose-giterminism.")
    }
}
