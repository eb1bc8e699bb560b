// Creates the root directory of a store if it is missing, and resolves its real path.
import Linux
package import SystemPackage

extension Store {
    /// The stores of all releases have these directories at their root, so a directory with all of them counts as one.
    package static let identifyingDirectories = ["layers", "blobs", "repos", "run", "trash"]

    /// Creates the directory and its parents; false when it exists.
    @discardableResult
    static func makeRoot(_ root: FilePath) throws(StoreError) -> Bool {
        do { return try Kernel.ensureDirectoryAndParents(root, mode: 0o700) } catch {
            throw .system(action: "create directory", path: error.path, code: error.reason)
        }
    }

    /// For a store that may be inside a project, where its files would count as uncommitted changes. A directory that has
    /// entries is left alone: they may be the user's files.
    package static func makeRootIgnoredByGit(_ root: FilePath) throws(StoreError) {
        guard try makeRoot(root) || Disk.entries(of: root).isEmpty else { return }
        let file = root.appending(".gitignore")
        // Another process may have found the same directory empty.
        do { try Disk.write(Array("*\n".utf8), to: file) } catch { if Disk.status(file) == nil { throw error } }
        try Disk.sync(file)
    }

    /// Absolute and without links: git and the OCI runtimes have other working directories, and runc refuses a link.
    static func realPath(_ root: FilePath) throws(StoreError) -> FilePath {
        do { return try Kernel.realPath(root) } catch {
            throw .system(action: "resolve", path: root.string, code: error.reason)
        }
    }
}
