// Keeps the files that callers send in the server's store, until their session ends.
import BlobStore
import BuildKitSession
import SystemPackage

struct StoredPacks: PackStorage {
    let store: Store

    func newPath(for byteCount: Int) async -> FilePath {
        await store.evictor?.makeSpace(for: Int64(byteCount))
        return InputCopies(store).newContextPath()
    }

    func pin(_ paths: [FilePath]) throws -> any Sendable { try InputCopies(store).use(.context, at: paths) }
}
