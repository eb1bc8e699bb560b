// The platforms whose programs a host can run, and the platform that a step needs (Platforms.md).
package import Images

package struct PlatformSupport: Hashable, Sendable {
    package enum Mode: Hashable, Sendable {
        case native
        case emulated
    }

    /// The host's own platform, without a CPU level.
    package let host: Platform
    /// Further platforms that its processor runs, such as linux/386 or linux/amd64/v3. Each covers its older variants.
    package let alsoNative: [Platform]
    /// Each covers its older variants.
    package let emulated: [Platform]

    package init(host: Platform, alsoNative: [Platform] = [], emulated: [Platform] = []) {
        self.host = host
        self.alsoNative = alsoNative
        self.emulated = emulated
    }

    /// Nil when the host cannot run programs of `platform`.
    package func mode(for platform: Platform) -> Mode? {
        func covers(_ offered: Platform) -> Bool { offered.distance(to: platform) != nil }
        if covers(host) || alsoNative.contains(where: covers) { return .native }
        return emulated.contains(where: covers) ? .emulated : nil
    }
}

extension Platform {
    /// The inverse of `nameInDigests`; nil for a text that is no platform.
    package init?(nameInDigests name: String?) { try? self.init(name ?? "linux/amd64") }
}

extension Stage {
    /// What its files are for. Under `FROM --platform` this is not the platform of its image.
    package var platform: Platform? { Platform(nameInDigests: origins.map(\.platform) ?? rule.platform) }

    /// Nil for a stage that starts no program, which any host can build.
    package var programPlatform: Platform? { work.process == nil ? nil : platform }
}
