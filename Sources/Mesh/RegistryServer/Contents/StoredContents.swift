// Repos in the node's store: what was pushed, and what was kept of elsewhere.
package import BlobStore
package import Digests
import Images
import SystemPackage
import Tasks

package struct StoredContents: RegistryContents {
    let store: Store
    let files: RegistryFiles
    private let verifying = SingleFlight<BlobDigest>()

    package init(store: Store) { self.init(store: store, folder: "registry") }

    /// - Parameter folder: of the links, in the store.
    init(store: Store, folder: String) {
        self.store = store
        files = RegistryFiles(root: store.root.appending(folder), work: store.work)
    }

    func folder(_ repo: RepoName) -> RepoDirectory { RepoDirectory(repo, in: files) }

    // MARK: Reading

    package func repos(after last: String?, count: Int) throws -> [RepoName] {
        var found: [RepoName] = []
        var walk = RepoWalk(files, after: last)
        while found.count < count, let repo = try walk.next() { found.append(repo) }
        return found
    }

    /// All that have anything, for those who clean: what is missing here would be lost.
    func allRepos() throws -> [RepoName] {
        var found: [RepoName] = []
        var walk = RepoWalk(files, after: nil, isWhole: true)
        while let repo = try walk.next() { found.append(repo) }
        return found
    }

    package func tags(of repo: RepoName) throws -> [String]? {
        let folder = folder(repo)
        return folder.exists ? try folder.tags() : nil
    }

    package func manifest(_ reference: ManifestReference, of repo: RepoName) async throws -> StoredManifest? {
        switch reference {
        case .tag(let tag):
            guard let digest = try folder(repo).tag(tag) else { return nil }
            return try manifest(digest, of: repo)
        case .digest(let digest): return try manifest(digest, of: repo)
        }
    }

    private func manifest(_ digest: BlobDigest, of repo: RepoName) throws -> StoredManifest? {
        let folder = folder(repo)
        guard folder.hasManifest(digest), store.blobs.contains(digest) else { return nil }
        do {
            let bytes = try store.blobs.read(digest, atMost: Manifest.bytesMax)
            return try StoredManifest(bytes, contentType: try folder.manifestType(digest))
        } catch StoreError.corrupt, StoreError.absentBlob {
            // The store has removed it: it can be pushed or fetched again.
            return nil
        }
    }

    package func blob(_ digest: BlobDigest, of repo: RepoName) async throws -> StoredBlob? {
        let folder = folder(repo)
        guard folder.hasBlob(digest) || folder.hasManifest(digest) else { return nil }
        // A client rejects wrong bytes without telling the registry, which would serve them again and again.
        _ = try await verifying.run(digest) { try store.blobs.verifiedSize(digest) }
        do {
            guard let size = store.blobs.size(digest) else { return nil }
            return StoredBlob(digest, size: size, file: try store.blobs.open(digest))
        } catch StoreError.absentBlob { return nil }
    }

    package func referrers(of subject: BlobDigest, in repo: RepoName) throws -> [BlobDigest] {
        try folder(repo).referrers(of: subject)
    }
}
