// The `platforms` section of a node's config.
package import Images

package struct PlatformSettings: Equatable, Sendable {
    /// Announced in place of the host's own; nil: the host's.
    package let native: Platform?
    package let emulates: Bool
}

extension PlatformSettings {
    init(_ section: SectionReader) throws(SettingsError) {
        emulates = try section.bool("emulate") ?? true
        guard let (text, node) = try section.scalar("native") else {
            native = nil
            return
        }
        guard let platform = try? Platform(text), platform.os == "linux" else {
            throw section.refuse(
                "native", node, "is `\(SettingsText.shown(text))`, which is not a Linux platform.",
                "Write it as in `linux/arm64` or `linux/arm/v7`.")
        }
        native = platform
    }
}
