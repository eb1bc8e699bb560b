// Removes what directories hand down to new files: default ACLs (acl(5)), and their group under the set-group-ID bit.
import Glibc
import Linux

package enum InheritedPermissions {
    /// Makes a private directory of weft's what it would be below a plain one.
    package static func reset(_ directory: Directory) throws {
        try removeInheritedACLs(below: directory)
        let status = try directory.status()
        guard status.permissions & 0o2700 != 0o700 else { return }
        try directory.file().setMetadata(owner: status.owner, group: getegid(), permissions: 0o700, attributes: [])
    }

    /// Looks no further unless `top` has a default ACL.
    package static func removeInheritedACLs(below top: Directory, checkpoint: Checkpoint = {}) throws {
        guard try top.file().attribute(ExtendedAttribute.defaultACL) != nil else { return }
        try removeACLs(below: top, checkpoint: checkpoint)
    }

    /// Of directories and regular files, whose modes stay. `top` comes last, so an interrupted call is noticed.
    package static func removeACLs(below top: Directory, checkpoint: Checkpoint = {}) throws {
        let cursor = TreeCursor(at: top)
        var levels = [try top.names()]
        while !levels.isEmpty {
            try checkpoint()
            guard let name = levels[levels.count - 1].popLast() else {
                try removeACLs(of: cursor.current.file())
                levels.removeLast()
                if !levels.isEmpty { try cursor.ascend() }
                continue
            }
            switch try cursor.current.status(of: name)?.kind {
            case .directory?:
                try cursor.descend(name)
                levels.append(try cursor.current.names())
            case .regular?: try removeACLs(of: cursor.current.openFile(name))
            default: break
            }
        }
    }

    private static func removeACLs(of file: OpenFile) throws {
        for name in try file.attributeNames() where ExtendedAttribute.isACL(name) { try file.removeAttribute(name) }
    }
}
