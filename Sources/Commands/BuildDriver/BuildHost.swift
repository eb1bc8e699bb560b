// Opens the store of a command, with its layers in the form that this host allows.
import BlobStore
import CommandSupport
import Reports
import SystemPackage

extension NodeParts {
    static func openStore(
        _ flags: RepoOptions, _ report: @escaping @Sendable (BuildEvent) -> Void
    ) throws -> (store: Store, obstacle: String?) {
        let root = FilePath(flags.backendStoragePath)
        do {
            try Store.makeRootIgnoredByGit(root)
            let obstacle = LocalExecution.obstacle(flags)
            return (
                try Store(root: root, layers: obstacle == nil ? .unpacked : .packed) { report(.detail($0)) }, obstacle
            )
        } catch StoreError.system(_, _, let code) where code == .permissionDenied || code == .readOnlyFileSystem {
            let home = root.string == DefaultStore.path && root.string != DefaultStore.ofRoot
            throw UsageError(
                "cannot write to the store \(root): \(code). " + (home ? "Set HOME to" : "Choose")
                    + " a directory that this user may write to" + (home ? ", or choose one" : "")
                    + " with --backend-storage-path")
        }
    }
}
