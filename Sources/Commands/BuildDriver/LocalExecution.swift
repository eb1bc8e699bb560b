// Whether this process can run steps. One that cannot is a thin client: nodes build for it, and its layers stay packed.
import CommandOptions
import CommandSupport
import Linux
import MeshAccess
import Sandbox
import Settings
import Synchronization

package enum LocalExecution {
    /// Nil until `prepare` has run.
    private static let namespace = Mutex<Result<Void, any Error>?>(nil)

    /// Tries to enter a mount namespace, while the process has one thread. A failure counts only when steps have to run here.
    package static func prepare() { namespace.withLock { $0 = Result { try HostMounts.enterOwn() } } }

    /// As `prepare`, in a user namespace. A client whose config leaves all work to nodes enters none.
    package static func prepareRootless(mesh: String?) {
        guard (try? SettingsFile.client(option: mesh))?.workHere != .never else { return }
        Rootless.enter()
        prepare()
    }

    /// Why no step can run here, with the cure; nil when steps can.
    static func obstacle(_ flags: RepoOptions) -> String? {
        switch namespace.withLock({ $0 }) {
        case .failure(let error): return "\(error)"
        // `weft run`, which has its namespace or has failed, or a command that builds nothing.
        case nil: return UserAccount.effectiveID == 0 || Rootless.isActive ? nil : "weft is not running as root"
        case .success: break
        }
        // Without a mesh, these probes wait for the first cache miss.
        guard hasMesh(flags) else { return nil }
        return (HostProbes.openat2() ?? HostProbes.overlayUpper(in: flags.backendStoragePath))?.description
    }

    /// A config that cannot be read is reported when the mesh is opened.
    private static func hasMesh(_ flags: RepoOptions) -> Bool { (try? SettingsFile.client(option: flags.mesh)) != nil }

    static func missingMesh(_ obstacle: String) -> UsageError {
        UsageError(
            "this host cannot run steps, and no mesh is configured\n  to build here: \(obstacle)\n"
                + "  to build on a mesh, which needs no privileges: run `weft mesh join`, set WEFT_MESH_IDENTITY, or "
                + "specify a client config with --mesh")
    }
}
