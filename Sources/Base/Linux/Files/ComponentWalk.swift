// Confines a path to its directory on kernels without openat2(2).
import Glibc

/// The walk opens one component at a time and follows no link. It is stricter than the kernel: `beneath` rejects every
/// `..`, and `inRoot` fails with ENOSYS.
enum ComponentWalk {
    static func open(
        _ path: FileName, at: Handle, flags: CInt, _ confinement: Kernel.Confinement
    ) throws(SystemError) -> Handle {
        guard confinement != .inRoot else { throw SystemError(call: "open", name: path, code: ENOSYS) }
        let names = path.components
        let outside = SystemError(call: "open", name: path, code: EXDEV)
        guard !path.isAbsolute, confinement == .sameMount || !names.contains(.parent) else { throw outside }
        guard !names.isEmpty else { return try Kernel.open(path, at: at, flags: flags) }
        var current = at
        for (index, name) in names.enumerated() {
            let wanted = index == names.count - 1 ? flags : Kernel.pathOnly | O_DIRECTORY
            if wanted & O_NOFOLLOW == 0, try Kernel.status(name, at: current)?.kind == .symbolicLink {
                throw SystemError(call: "open", name: path, code: ELOOP)
            }
            current = try Kernel.open(name, at: current, flags: wanted | O_NOFOLLOW)
            if confinement == .sameMount, try mountID(of: current) != mountID(of: at) { throw outside }
        }
        return current
    }

    /// Returns the `mnt_id` line of proc(5). A device number would not do: a bind mount has that of its source.
    private static func mountID(of handle: Handle) throws(SystemError) -> ArraySlice<UInt8> {
        defer { withExtendedLifetime(handle) {} }
        let name = try FileName("/proc/self/fdinfo/\(handle.raw)")
        let lines = try Kernel.readAll(Kernel.open(name, flags: O_RDONLY), limit: 4096).split(
            separator: UInt8(ascii: "\n"))
        guard let line = lines.first(where: { $0.starts(with: "mnt_id:".utf8) }) else {
            throw SystemError(call: "read the mount ID in", name: name, code: ENOSYS)
        }
        return line
    }
}
