// Platforms of images and hosts, drawn from a seed.
package import Images
import Stages

extension Platform {
    package static let amd64 = Platform(os: "linux", architecture: "amd64")
    package static let arm64 = Platform(os: "linux", architecture: "arm64")
    package static let armV7 = Platform(os: "linux", architecture: "arm")
}

extension DrawnProject {
    func on(_ platforms: [Platform], _ random: inout SeededGenerator) -> DrawnProject {
        var copy = self
        for image in images.indices { copy.images[image].platform = random.pick(platforms) }
        return copy
    }
}

extension PlatformSupport {
    /// The client is amd64 in every scenario.
    static func drawn(_ random: inout SeededGenerator) -> PlatformSupport {
        guard random.chance(80) else { return PlatformSupport(host: .amd64) }
        let host = random.pick([Platform.amd64, .arm64])
        return PlatformSupport(
            host: host, alsoNative: host == .arm64 && random.chance(50) ? [.armV7] : [],
            emulated: [.amd64, .arm64, .armV7].filter { $0 != host && random.chance(60) })
    }

    /// How a host may run a stage for `platform`; nil: not at all.
    func mode(for platform: Platform, runsProgram: Bool) -> PlatformSupport.Mode? {
        runsProgram ? mode(for: platform) : .native
    }

    func mode(for order: ExecRequest) -> PlatformSupport.Mode? {
        Platform(nameInDigests: order.origins?.platform).flatMap {
            mode(for: $0, runsProgram: order.work.process != nil)
        }
    }
}
