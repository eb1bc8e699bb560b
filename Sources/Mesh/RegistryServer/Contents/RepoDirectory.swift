// Where the links of one repo lie: `registry/REPO/_tags/TAG` and the like; no part of a repo's name begins with `_`.
import Digests
import Images
import SystemPackage

struct RepoDirectory: Sendable {
    private let files: RegistryFiles
    private let path: FilePath

    private static let tagsName = "_tags"
    private static let manifestsName = "_manifests"
    private static let seenName = "_seen"
    private static let blobsName = "_blobs"

    init(_ repo: RepoName, in files: RegistryFiles) {
        self.files = files
        path = repo.parts.reduce(files.root) { $0.appending($1) }
    }

    var exists: Bool {
        files.contains(path.appending(Self.tagsName)) || files.contains(path.appending(Self.manifestsName))
    }

    var hadTags: Bool { files.contains(path.appending(Self.tagsName)) }

    /// Something was pushed to it.
    var hasBlobs: Bool { files.contains(path.appending(Self.blobsName)) }

    // MARK: Tags

    /// That were pushed: `sha256:…` of the manifest.
    func tag(_ tag: String) throws -> BlobDigest? { try files.read(tagPath(tag)).flatMap { BlobDigest($0) } }
    func setTag(_ tag: String, _ digest: BlobDigest) throws {
        try noteLoss(of: tag, to: digest)
        try files.write(digest.description, to: tagPath(tag))
    }
    func removeTag(_ tag: String) throws -> Bool {
        try noteLoss(of: tag, to: nil)
        return try files.remove(tagPath(tag))
    }
    /// For how long an image stays without a tag is counted from here on.
    private func noteLoss(of tag: String, to next: BlobDigest?) throws {
        guard let digest = try self.tag(tag), digest != next, hasManifest(digest) else { return }
        try files.mark(manifestPath(digest))
    }
    func tags() throws -> [String] { try files.names(path.appending(Self.tagsName)) ?? [] }
    private func tagPath(_ tag: String) -> FilePath { path.appending(Self.tagsName).appending(tag) }

    /// The same of tags that were asked for elsewhere.
    func seenTag(_ tag: String) throws -> BlobDigest? { try files.read(seenPath(tag)).flatMap { BlobDigest($0) } }
    func setSeenTag(_ tag: String, _ digest: BlobDigest) throws {
        try files.write(digest.description, to: seenPath(tag))
    }
    func seenTags() throws -> [String] { try files.names(path.appending(Self.seenName)) ?? [] }
    private func seenPath(_ tag: String) -> FilePath { path.appending(Self.seenName).appending(tag) }

    // MARK: Manifests

    func hasManifest(_ digest: BlobDigest) -> Bool { files.contains(manifestPath(digest)) }
    /// The type that it was sent as, which its bytes need not say.
    func manifestType(_ digest: BlobDigest) throws -> MediaType? {
        try files.read(manifestPath(digest)).flatMap { MediaType($0) }
    }
    func addManifest(_ digest: BlobDigest, _ type: MediaType) throws {
        try files.write(type.name, to: manifestPath(digest))
    }
    func removeManifest(_ digest: BlobDigest) throws -> Bool { try files.remove(manifestPath(digest)) }
    func manifests() throws -> [BlobDigest] {
        try (files.names(path.appending(Self.manifestsName)) ?? []).compactMap { BlobDigest(hex: $0) }
    }
    /// Unix seconds at which it came, or lost a tag.
    func manifestTime(_ digest: BlobDigest) -> Int64? { files.modified(manifestPath(digest)) }
    private func manifestPath(_ digest: BlobDigest) -> FilePath {
        path.appending(Self.manifestsName).appending(digest.hex)
    }

    /// Of a manifest that names layers by their tars: the one that is served in its stead.
    func packed(_ local: BlobDigest) throws -> BlobDigest? {
        try files.read(packedPath(local)).flatMap { BlobDigest($0) }
    }
    func setPacked(_ local: BlobDigest, _ digest: BlobDigest) throws {
        try files.write(digest.description, to: packedPath(local))
    }
    /// All that are served in the stead of another.
    func packed() throws -> [BlobDigest] {
        let folder = path.appending("_packed")
        return try (files.names(folder) ?? []).compactMap { BlobDigest(hex: $0).flatMap { try? packed($0) } }
    }
    private func packedPath(_ local: BlobDigest) -> FilePath { path.appending("_packed").appending(local.hex) }

    // MARK: Blobs

    func hasBlob(_ digest: BlobDigest) -> Bool {
        files.contains(blobPath(digest)) || files.contains(fetchedPath(digest))
    }
    func addBlob(_ digest: BlobDigest) throws { try files.mark(blobPath(digest)) }
    /// A blob or manifest that nobody pushed here: it can be fetched again.
    func isFetched(_ digest: BlobDigest) -> Bool { files.contains(fetchedPath(digest)) }
    func noteFetched(_ digest: BlobDigest, _ isFetched: Bool) throws {
        if isFetched { try files.mark(fetchedPath(digest)) } else { _ = try files.remove(fetchedPath(digest)) }
    }
    func removeBlob(_ digest: BlobDigest) throws -> Bool {
        let pushed = try files.remove(blobPath(digest))
        let fetched = try files.remove(fetchedPath(digest))
        return pushed || fetched
    }
    /// Those that were pushed.
    func blobs() throws -> [BlobDigest] {
        try (files.names(path.appending(Self.blobsName)) ?? []).compactMap { BlobDigest(hex: $0) }
    }
    /// Unix seconds at which the blob was pushed.
    func blobTime(_ digest: BlobDigest) -> Int64? { files.modified(blobPath(digest)) }
    private func blobPath(_ digest: BlobDigest) -> FilePath { path.appending(Self.blobsName).appending(digest.hex) }
    private func fetchedPath(_ digest: BlobDigest) -> FilePath { path.appending("_fetched").appending(digest.hex) }

    /// Of a packed layer: the layer, from which it can be made again.
    func layer(_ digest: BlobDigest) throws -> BlobDigest? {
        try files.read(layerPath(digest)).flatMap { BlobDigest($0) }
    }
    func setLayer(_ digest: BlobDigest, _ diffID: BlobDigest) throws {
        try files.write(diffID.description, to: layerPath(digest))
    }
    private func layerPath(_ digest: BlobDigest) -> FilePath { path.appending("_layers").appending(digest.hex) }

    // MARK: Referrers

    func referrers(of subject: BlobDigest) throws -> [BlobDigest] {
        try (files.names(referrersPath(subject)) ?? []).compactMap { BlobDigest(hex: $0) }
    }
    func addReferrer(_ digest: BlobDigest, of subject: BlobDigest) throws {
        try files.mark(referrersPath(subject).appending(digest.hex))
    }
    func removeReferrer(_ digest: BlobDigest, of subject: BlobDigest) throws {
        _ = try files.remove(referrersPath(subject).appending(digest.hex))
    }
    private func referrersPath(_ subject: BlobDigest) -> FilePath {
        path.appending("_referrers").appending(subject.hex)
    }
}
