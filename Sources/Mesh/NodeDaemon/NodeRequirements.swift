// What a node's config asks of its host.
import BlobStore
import CommandSupport
import Etcd
import Images
import Linux
import Sandbox
package import Settings
import Stages
import Synchronization
import SystemPackage

package enum NodeRequirements {
    private static let namespaceFailure = Mutex<(any Error)?>(nil)

    /// While the process has one thread, and so before the config says whether the node needs one.
    package static func enterMountNamespace() {
        UserNamespace.noteNode()
        namespaceFailure.withLock { failure in
            failure = nil
            do { try HostMounts.enterOwn() } catch {
                // In a pod's user namespace without CAP_SYS_ADMIN, which Pod Security's baseline level forbids.
                do {
                    try UserNamespace.enterNested()
                    try HostMounts.enterOwn()
                } catch let nested as SystemError where UserNamespace.current?.isInherited == true {
                    failure = UsageError(
                        "the node cannot enter a nested user namespace to mount in (\(nested)): give its container the "
                            + "capabilities SETUID, SETGID and SETFCAP, and profiles that allow unshare and mount")
                } catch _ { failure = error }
            }
        }
    }

    /// The same for a user other than root. A mesh node without slots stays as it is, unless its store is from a time with slots.
    package static func enterRootless(_ settings: NodeSettings) {
        if !settings.runsSteps, settings.peers != nil, Rootless.Root(ofStore: settings.store) == .user {
            return
        }
        Rootless.enter(root: .subordinate)
        enterMountNamespace()
    }

    /// Comes before anything is written to the store. A mesh node without slots needs no privileges.
    package static func checkAccess(_ settings: NodeSettings) throws {
        try StoreVersion.check(FilePath(settings.store))
        guard settings.runsSteps || settings.peers == nil, let failure = namespaceFailure.withLock({ $0 }) else {
            return
        }
        throw failure
    }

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
