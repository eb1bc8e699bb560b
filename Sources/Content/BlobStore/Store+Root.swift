// Creates the root directory of a store if it is missing, and resolves its real path.
import Linux
package import SystemPackage

extension Store {
    /// Creates the directory and its parents; false when it exists.
    @discardableResult
    static func makeRoot(_ root: FilePath) throws(StoreError) -> Bool {
        do { return try Kernel.ensureDirectoryAndParents(root, mode: 0o700) } catch {
            throw .system(action: "create directory", path: error.path, code: error.reason)
        }
    }

    /// For a store that may be inside a project, where its files would count as uncommitted changes. A directory that exists
    /// is left alone: it may hold the user's files.
    package static func makeRootIgnoredByGit(_ root: FilePath) throws(StoreError) {
        guard try makeRoot(root) else { return }
        let file = root.appending(".gitignore")
        try Disk.write(Array("*\n".utf8), to: file)
        try Disk.sync(file)
    }

    /// Absolute and without links: git and the OCI runtimes have other working directories, and runc refuses a link.
    static func realPath(_ root: FilePath) throws(StoreError) -> FilePath {
        do { return try Kernel.realPath(root) } catch {
            throw .system(action: "resolve", path: root.string, code: error.reason)
        }
    }
}
