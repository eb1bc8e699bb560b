// The platforms that one image is built for and on (Platforms.md).
package import Images

package struct ImagePlatforms: Hashable, Sendable {
    package let target: Platform
    /// `BUILDPLATFORM`: one for the whole build, whichever host runs a step.
    package let build: Platform
    /// The image must be for `target`. False where it is built for the host's platform alone: such an image takes its
    /// base as it is.
    package let isExplicit: Bool

    package init(target: Platform, build: Platform, isExplicit: Bool) {
        self.target = target
        self.build = build
        self.isExplicit = isExplicit
    }

    /// Of a build on a host of this platform that names no other.
    package init(host: Platform) { self.init(target: host, build: host, isExplicit: false) }

    /// Why `base` cannot be the base of the image, up to the advice; nil when it can.
    package func mismatch(of base: BaseImage) -> String? {
        guard isExplicit, !base.isFor(target) else { return nil }
        return "the image is built for \(target), but its base \(base.reference.text) exists only for "
            + "\(base.config.platform): use a base that has \(target), or remove that platform"
    }
}

extension BaseImage {
    /// A tag without an index gives its one image, whatever platform was asked for.
    package func isFor(_ platform: Platform) -> Bool { platform.distance(to: config.platform) != nil }
}
