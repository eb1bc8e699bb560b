// Detects kernels that lack openat2(2) or another system call that weft needs.
import CLinux
import Glibc

// Safety: a constant path is passed to a system call for the length of the call only.

extension Kernel {
    /// Nil where openat2 works. `Confinement.inRoot` has no substitute.
    package static let openat2Problem: HostProblem? = {
        let raw = unsafe linux_openat2(AT_FDCWD, "/", UInt64(pathOnly | O_CLOEXEC), 0, 0)
        if raw >= 0 { close(raw) }
        return problem(ofCall: "openat2", since: "5.6", neededTo: "unpack layers and run steps", raw)
    }()

    /// Nil unless `code`, which a shim gave for arguments that any user may pass, says that the call is not available.
    package static func problem(ofCall call: String, since: String, neededTo: String, _ code: CInt) -> HostProblem? {
        guard code == -ENOSYS || code == -EPERM else { return nil }
        return HostProblem(
            cause: "the system call \(call), which weft needs to \(neededTo), is not available "
                + "(\(SystemError.text(-code)))",
            cure: "use Linux \(since) or newer, and in a container a seccomp profile that allows \(call)")
    }
}
