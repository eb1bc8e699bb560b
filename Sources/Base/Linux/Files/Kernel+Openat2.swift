// Kernels without openat2(2): how to tell, and the confinements that are simple enough without it.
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

    /// Opens one component at a time. `beneath` takes any `..` as leading outside.
    static func openWithoutOpenat2(
        _ path: FileName, at: Handle, flags: CInt, _ confinement: Confinement
    ) throws(SystemError) -> Handle {
        guard confinement != .inRoot else { throw SystemError(call: "open", name: path, code: ENOSYS) }
        let names = path.components
        let outside = SystemError(call: "open", name: path, code: EXDEV)
        guard !path.isAbsolute, confinement == .sameMount || !names.contains(.parent) else { throw outside }
        guard !names.isEmpty else { return try open(path, at: at, flags: flags) }
        var current = at
        for (index, name) in names.enumerated() {
            let wanted = index == names.count - 1 ? flags : pathOnly | O_DIRECTORY
            if wanted & O_NOFOLLOW == 0, try status(name, at: current)?.kind == .symbolicLink {
                throw SystemError(call: "open", name: path, code: ELOOP)
            }
            current = try open(name, at: current, flags: wanted | O_NOFOLLOW)
            if confinement == .sameMount, try mountID(of: current) != mountID(of: at) { throw outside }
        }
        return current
    }

    /// The `mnt_id` line of proc(5): a bind mount has the device number of its source.
    private static func mountID(of handle: Handle) throws(SystemError) -> ArraySlice<UInt8> {
        defer { withExtendedLifetime(handle) {} }
        let name = try FileName("/proc/self/fdinfo/\(handle.raw)")
        let lines = try readAll(open(name, flags: O_RDONLY), limit: 4096).split(separator: UInt8(ascii: "\n"))
        guard let line = lines.first(where: { $0.starts(with: "mnt_id:".utf8) }) else {
            throw SystemError(call: "read the mount ID in", name: name, code: ENOSYS)
        }
        return line
    }
}
