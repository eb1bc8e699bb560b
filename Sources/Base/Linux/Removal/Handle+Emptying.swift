// The way through a tree that is being removed: never through a link or into a mount.
import Glibc

// Safety: names are passed to system calls for the length of the call only.

extension Handle {
    /// What the owner of a directory may do, so that it can be emptied.
    private static let allRights: UInt32 = 0o700

    /// The directory `name`, to be listed and emptied, also where its owner has taken those rights from themselves.
    func openForEmptying(_ name: FileName) throws(SystemError) -> (handle: Handle, identity: FileStatus.Identity) {
        do { return try openAllowingOwner(name, O_RDONLY) } catch {
            guard error.code == EACCES else { throw error }
        }
        _ = try openAllowingOwner(name, Kernel.pathOnly)
        return try openAllowingOwner(name, O_RDONLY)
    }

    private func openAllowingOwner(
        _ name: FileName, _ access: CInt
    ) throws(SystemError) -> (handle: Handle, identity: FileStatus.Identity) {
        let child = try Kernel.open(name, at: self, flags: access | O_DIRECTORY | O_NOFOLLOW, .sameMount)
        let status = try Kernel.status(of: child)
        // fchmod(2) takes no O_PATH descriptor. Where this fails, what needs the rights says so.
        if status.permissions & Self.allRights != Self.allRights {
            try? Kernel.changeMode(Kernel.procLink(of: child), Self.allRights)
        }
        return (child, status.identity)
    }

    /// The directory in which this one is now, if it is the one with `identity`.
    func parent(if identity: FileStatus.Identity) -> Handle? {
        let above = try? Kernel.open(.parent, at: self, flags: Kernel.pathOnly | O_DIRECTORY, .sameMount)
        guard let above, (try? Kernel.status(of: above))?.identity == identity else { return nil }
        return above
    }

    /// True when nothing has the name any more. False of a directory that holds something, and when another kind of file
    /// took the name meanwhile.
    func removeIfEmpty(_ path: FileName) throws(SystemError) -> Bool {
        if unsafe unlinkat(raw, path.bytes, 0) == 0 { return true }
        // Linux says EISDIR of each directory, and EBUSY of a file or directory at which something is mounted.
        if errno == EISDIR, unsafe unlinkat(raw, path.bytes, AT_REMOVEDIR) == 0 { return true }
        switch errno {
        case ENOENT: return true
        case ENOTEMPTY, EEXIST, ENOTDIR: return false
        case let code: throw SystemError(call: "remove", name: path, code: code)
        }
    }
}
