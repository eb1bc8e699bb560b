// What a node's config asks of its host.
import CommandSupport
import Etcd
import Images
import Sandbox
package import Settings
import Stages

package enum NodeRequirements {
    /// Throws the first thing that the host lacks, with the cure. A standalone registry runs no steps.
    package static func check(_ settings: NodeSettings) throws {
        guard settings.peers != nil else { return }
        if settings.runsSteps { try HostProbes.requireForSteps(store: settings.store) }
        _ = try platforms(settings.platforms)
        if case .voters(_, .some) = settings.ledger { _ = try EtcdProgram.find() }
    }

    /// What the node announces.
    static func platforms(
        _ settings: PlatformSettings, detected: PlatformSupport = HostPlatforms.detect()
    ) throws -> PlatformSupport {
        let native = settings.native ?? detected.host
        guard let support = detected.announcing(native) else {
            throw UsageError(
                "`platforms.native` is \(native), which this \(detected.host) host can neither run nor emulate: "
                    + "install the package qemu-user-static, or remove the key")
        }
        return settings.emulates ? support : support.withoutEmulation
    }
}
