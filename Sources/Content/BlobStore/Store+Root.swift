// The directory of a store: created where it is missing, and named by its real path.
import Glibc
import Linux
package import SystemPackage

// Safety: the result of realpath(3) is copied and freed at once.

extension Store {
    /// Creates the directory and its parents. A new store hides itself from git: inside a project, its files would count as
    /// uncommitted changes.
    package static func makeRoot(_ root: FilePath) throws(StoreError) {
        do {
            guard try Kernel.ensureDirectoryAndParents(root, mode: 0o700) else { return }
        } catch { throw .system(action: "create directory", path: error.path, code: error.reason) }
        try Disk.write(Array("*\n".utf8), to: root.appending(".gitignore"))
    }

    /// Absolute and without links: git and the OCI runtimes have other working directories, and runc refuses a link.
    static func realPath(_ root: FilePath) throws(StoreError) -> FilePath {
        guard let resolved = unsafe realpath(root.string, nil) else {
            throw .system(action: "resolve", path: root.string, code: Errno(rawValue: errno))
        }
        defer { unsafe free(resolved) }
        return unsafe FilePath(platformString: resolved)
    }
}
