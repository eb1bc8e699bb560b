// What was pushed to this node's registry, as those who clean the store see it.
package import BlobStore
import Digests
package import Settings
import Synchronization

/// Nobody else may have what was pushed: it stays while a tag names it, and for a while after that. Then, and in cache repos
/// from the beginning, an image goes as a whole when there is no room, the least recently used first.
package final class RegistryClaims: StoreClaims {
    /// An image that may go, with the tags that name it.
    private struct Loose {
        let repo: RepoName
        let manifest: BlobDigest
        let tags: [String]
    }

    private let contents: StoredContents
    private let parts: ManifestParts
    private let caches: [RepoPattern]
    /// Unix seconds.
    private let now: Int64
    private let loose = Mutex<[ItemName: Loose]>([:])

    /// Seconds for which stays what no manifest needs yet: whoever pushes an image sends its manifest last.
    private static let pushSeconds: Int64 = 24 * 60 * 60
    /// The same in cache repos. Some blobs never get a manifest there, since `weft build` copies only layers that it has.
    private static let cachePushSeconds: Int64 = 60 * 60
    /// Seconds from its last use, or from the loss of its last tag, for which an image without one stays: it may run
    /// somewhere, known by its digest. Who pushes `latest` or a cache of BuildKit's leaves one each time.
    private static let untaggedSeconds: Int64 = 14 * 24 * 60 * 60

    /// - Parameters:
    ///   - parts: kept from one cleaning to the next.
    ///   - caches: repos whose images can be had again.
    package init(
        _ contents: StoredContents, _ parts: ManifestParts = ManifestParts(), caches: [RepoPattern] = [], now: Int64
    ) {
        self.contents = contents
        self.parts = parts
        self.caches = caches
        self.now = now
    }

    package func claims() throws -> [StoreClaim] {
        loose.withLock { $0 = [:] }
        let pushed = try contents.allRepos().flatMap { try claims(of: $0) }
        let served = try ProjectImages(store: contents.store, cores: 1).servedManifests()
        guard !served.isEmpty else { return pushed }
        return pushed + [StoreClaim("registry-local", .root, lastUse: now, needs: served.map(ItemName.blob))]
    }

    private func claims(of repo: RepoName) throws -> [StoreClaim] {
        let folder = contents.folder(repo)
        let manifests = Set(try folder.manifests())
        // What is kept of elsewhere comes again.
        let pushed = manifests.filter { !folder.isFetched($0) }
        let tags = try Self.tags(in: folder)
        let isCache = caches.contains { $0.matches(repo.text) }
        let roots: Set<BlobDigest> =
            isCache ? [] : pushed.filter { tags[$0] != nil || isNeededUntagged($0, folder) }
        let kept = try whole(roots, among: manifests, folder)
        var claims: [StoreClaim] = []
        var named: Set<BlobDigest> = []
        for manifest in pushed.subtracting(kept) {
            let needs = try whole([manifest], among: manifests, folder)
            named.formUnion(needs)
            let image = Loose(repo: repo, manifest: manifest, tags: tags[manifest] ?? [])
            if let claim = note(image, needs, folder) { claims.append(claim) }
        }
        let patience = isCache ? Self.cachePushSeconds : Self.pushSeconds
        let young = try folder.blobs().filter { blob in
            guard let time = folder.blobTime(blob), now - time < patience else { return false }
            return !(isCache && named.contains(blob))
        }
        let needed = kept.union(young)
        guard !needed.isEmpty else { return claims }
        return claims + [StoreClaim("registry/" + repo.text, .root, lastUse: now, needs: needed.map(ItemName.blob))]
    }

    private static func tags(in folder: RepoDirectory) throws -> [BlobDigest: [String]] {
        var tags: [BlobDigest: [String]] = [:]
        for tag in try folder.tags() { if let digest = try folder.tag(tag) { tags[digest, default: []].append(tag) } }
        return tags
    }

    /// Where there never was a tag, digests are the names of images.
    private func isNeededUntagged(_ manifest: BlobDigest, _ folder: RepoDirectory) -> Bool {
        !folder.hadTags || lastUse(of: manifest, folder) > now - Self.untaggedSeconds
    }

    /// Unix seconds.
    private func lastUse(of manifest: BlobDigest, _ folder: RepoDirectory) -> Int64 {
        max(folder.manifestTime(manifest) ?? 0, contents.store.blobs.lastUse(of: manifest) ?? 0)
    }

    /// These manifests with all that they name, and with what refers to them. An index needs its images whole, those too
    /// that nobody had to push here.
    private func whole(
        _ roots: Set<BlobDigest>, among manifests: Set<BlobDigest>, _ folder: RepoDirectory
    ) throws -> Set<BlobDigest> {
        var found = roots
        var open = Array(roots)
        while let manifest = open.popLast() {
            let referrers = try folder.referrers(of: manifest).filter { !folder.isFetched($0) }
            for part in try parts.parts(of: manifest, in: contents.store.blobs) + referrers
            where found.insert(part).inserted {
                if manifests.contains(part) { open.append(part) }
            }
        }
        return found
    }

    /// Nil when its manifest is gone already.
    private func note(_ image: Loose, _ needs: Set<BlobDigest>, _ folder: RepoDirectory) -> StoreClaim? {
        // A part that never was here is no reason to remove the rest.
        let there = needs.subtracting(contents.store.blobs.missing(of: Array(needs)))
        guard there.contains(image.manifest) else { return nil }
        let claim = StoreClaim(
            "registry/\(image.repo)@\(image.manifest)", .memory, lastUse: lastUse(of: image.manifest, folder),
            needs: ([image.manifest] + there.subtracting([image.manifest])).map(ItemName.blob))
        loose.withLock { $0[claim.item.name] = image }
        return claim
    }

    package func isUsedSince(_ item: StoredItem) -> Bool {
        guard let image = loose.withLock({ $0[item.name] }) else { return false }
        return lastUse(of: image.manifest, contents.folder(image.repo)) > item.lastUse
    }

    /// The others are removed by those who pushed them.
    package func remove(_ item: ItemName) throws {
        guard let image = loose.withLock({ $0[item] }) else { return }
        _ = try contents.removeManifest(image.manifest, among: image.tags, from: image.repo)
    }
}
