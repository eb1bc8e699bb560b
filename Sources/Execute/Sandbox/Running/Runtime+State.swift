// Removing what a runtime keeps of a container, at whatever moment the runtime was killed.
import CLinux
import Glibc
import Linux

// Safety: paths are passed to system calls for the length of the call only.

extension Runtime {
    /// Mounts that are detached below one state directory.
    private static let stateMountsMax = 10_000

    func stateDirectory(of id: String, in stateRoot: String) -> String { stateRoot + "/" + kind.rawValue + "/" + id }

    /// Deletes the container. The runtime's `delete` is not enough: it leaves a state directory with a mount in it, and
    /// may do so with exit code 0.
    func delete(_ id: String, stateRoot: String) {
        _ = try? ChildProcess.run(command(stateRoot: stateRoot) + ["delete", "--force", id])
        let state = stateDirectory(of: id, in: stateRoot)
        do { try Self.removeState(state) } catch { warn("cannot remove the state of the container \(id): \(error)") }
    }

    /// Removes `path` and all below it. Mounts are detached, and what they show is left alone: `runc init` 1.1 binds its own
    /// binary into the state directory for a moment (try_bindfd in cloned_binary.c), and the mount stays if it is killed then.
    static func removeState(_ path: String) throws(SystemError) {
        let name = try FileName(path)
        for _ in 0..<stateMountsMax {
            do { return try Kernel.removeTree(name) } catch {
                guard error.code == EBUSY || error.code == EXDEV else { throw error }
                let code = unsafe linux_detach(error.name.bytes)
                // A runtime that is still running may have unmounted it meanwhile.
                if code != -EINVAL, code != -ENOENT { try Kernel.checkShim(code, "unmount", error.path) }
            }
        }
        try Kernel.removeTree(name)
    }
}
