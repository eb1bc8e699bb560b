// The `:local` images of the host's user, as repos: a project's tags, with layers packed as registries have them.
package import BlobStore
import Digests
import Images
import Layers
import SystemPackage
import Tasks

/// A local image names its layers by their tars, and has them as directories. What is served is a manifest made of it
/// once, with the compressed form of each layer; it is kept, so that one tag always has one digest.
///
/// Its links lie apart from those of pushed images. So no mount, no pushed manifest and no peer reaches these images: only
/// a request that `RegistryGate.localImages` admits does.
package struct ProjectImages: Sendable {
    private let store: Store
    private let links: StoredContents
    /// Threads that compress one layer.
    private let cores: Int
    private let flights = SingleFlight<BlobDigest>()

    /// A stage's tag with this end says that the stage is not to be used.
    private static let rejectedSuffix = "-rejected"

    package init(store: Store, cores: Int) {
        self.store = store
        links = StoredContents(store: store, folder: "registry-local")
        self.cores = cores
    }

    /// Projects whose names no registry takes are left out.
    func repos() throws -> [RepoName] { try store.tags.projects().compactMap { RepoName($0) }.filter(Self.isProject) }

    private static func isProject(_ repo: RepoName) -> Bool {
        repo.parts.count == 1 && repo.text.utf8.count <= ImageReference.tagBytesMax && TagFolder.isOfHostUser(repo.text)
    }

    /// The manifests that were served, which cleaning keeps.
    func servedManifests() throws -> [BlobDigest] { try links.allRepos().flatMap { try links.folder($0).packed() } }

    func tags(of repo: RepoName) throws -> [String] {
        guard Self.isProject(repo) else { return [] }
        let all = Set(try store.tags.list(repo.text))
        return all.filter { !$0.hasSuffix(Self.rejectedSuffix) && !all.contains($0 + Self.rejectedSuffix) }.sorted()
    }

    func blob(_ digest: BlobDigest, of repo: RepoName) async throws -> StoredBlob? {
        if let blob = try await links.blob(digest, of: repo) { return blob }
        guard let layer = try links.folder(repo).layer(digest), try await packAgain(layer, as: digest) else {
            return nil
        }
        return try await links.blob(digest, of: repo)
    }

    func manifest(_ reference: ManifestReference, of repo: RepoName) async throws -> StoredManifest? {
        guard case .tag(let tag) = reference else { return try await links.manifest(reference, of: repo) }
        guard let text = try contents(of: tag, in: repo) else { return nil }
        if let stages = IndexedStages(stored: text) { return try await index(of: stages, in: repo) }
        return try await image(text, of: repo)
    }

    /// Of the manifests that are served for its stages; nil when one of them is gone.
    private func index(of stages: IndexedStages, in repo: RepoName) async throws -> StoredManifest? {
        var manifests: [Descriptor] = []
        for entry in stages.entries {
            guard let text = try contents(of: entry.stage.description, in: repo),
                let served = try await image(text, of: repo)
            else { return nil }
            manifests.append(EncodedDocument(bytes: served.bytes, mediaType: served.mediaType).descriptor)
        }
        let index = stages.index(of: manifests).encoded()
        let folder = links.folder(repo)
        if try !folder.hasManifest(index.digest) || store.blobs.verifiedSize(index.digest) == nil {
            try keep(index, for: index.digest, in: folder)
        }
        return try StoredManifest(index.bytes, contentType: nil)
    }

    /// - Parameter text: of a stage's tag, whose first line gives its manifest.
    private func image(_ text: [UInt8], of repo: RepoName) async throws -> StoredManifest? {
        guard let line = String(decoding: text, as: UTF8.self).split(separator: "\n").first,
            line.hasPrefix("manifest "), let local = BlobDigest(hex: line.dropFirst(9))
        else { return nil }
        guard let served = try await flights.share(local, { try packed(local, of: repo) }) else { return nil }
        return try StoredManifest(store.blobs.read(served, atMost: Manifest.bytesMax), contentType: nil)
    }

    /// Nil when the tag is missing or rejected.
    private func contents(of tag: String, in repo: RepoName) throws -> [UInt8]? {
        guard Self.isProject(repo), tag.utf8.count + Self.rejectedSuffix.utf8.count <= ImageReference.tagBytesMax,
            try !store.tags.contains(tag + Self.rejectedSuffix, of: repo.text)
        else { return nil }
        return try store.tags.read(tag, of: repo.text)
    }

    /// Clients ask for it by its digest next.
    private func keep(_ served: EncodedDocument, for local: BlobDigest, in folder: RepoDirectory) throws {
        try store.blobs.write(expecting: served.digest) { try $0.append(served.bytes) }
        try folder.addManifest(served.digest, served.mediaType)
        try folder.setPacked(local, served.digest)
    }

    /// Nil when a part of the image is gone.
    private func packed(_ local: BlobDigest, of repo: RepoName) throws -> BlobDigest? {
        let folder = links.folder(repo)
        if let known = try folder.packed(local), folder.hasManifest(known), try store.blobs.verifiedSize(known) != nil {
            return known
        }
        do {
            let source = try StoredManifest(store.blobs.read(local, atMost: Manifest.bytesMax), contentType: nil)
            guard case .image(let manifest) = source.document else { return nil }
            let served = try packed(manifest, for: folder)
            try keep(served, for: local, in: folder)
            return served.digest
        } catch StoreError.absentBlob, StoreError.absentLayer, StoreError.notReproducible, StoreError.corrupt {
            return nil
        }
    }

    private func packed(_ manifest: Manifest, for folder: RepoDirectory) throws -> EncodedDocument {
        let config = try ImageConfig(store.blobs.read(manifest.config.digest, atMost: ImageConfig.bytesMax))
        try manifest.check(config: config)
        var layers: [Descriptor] = []
        for (layer, diffID) in zip(manifest.layers, config.diffIDs) {
            let packed = try packed(layer, diffID)
            if packed.digest != layer.digest { try folder.setLayer(packed.digest, diffID) }
            layers.append(packed)
        }
        let served = ImageForm(for: layers).manifest(config: manifest.config, layers: layers)
        let parts = ([served.config] + served.layers).map(\.digest)
        try store.blobs.sync(parts)
        for part in parts { try folder.addBlob(part) }
        return served.encoded()
    }

    private func packed(_ layer: Descriptor, _ diffID: BlobDigest) throws -> Descriptor {
        // The tar of a layer that the store has may be a blob only because another image is not compressed.
        let isTarOfLayer = layer.digest == diffID && store.layers.contains(diffID)
        if !isTarOfLayer, let size = try store.blobs.verifiedSize(layer.digest, inProcess: true) {
            return Descriptor(mediaType: layer.mediaType, digest: layer.digest, size: size)
        }
        return try compressed(diffID).descriptor(in: store)
    }

    private func compressed(_ diffID: BlobDigest) throws -> CompressedBlob {
        try store.layers.compressed(diffID, cores: cores) { try Task.checkCancellation() }
    }

    /// Makes an evicted blob of a layer again; false when this host's compressor gives other bytes.
    private func packAgain(_ diffID: BlobDigest, as blob: BlobDigest) async throws -> Bool {
        try await blob
            == flights.share(blob) {
                do {
                    let made = try compressed(diffID).digest
                    if made == blob { return made }
                    return try store.layers.recompress(made, holding: diffID, as: .separateMembers, cores: cores) {
                        try Task.checkCancellation()
                    }.digest
                } catch StoreError.absentLayer, StoreError.notReproducible { return nil }
            }
    }
}
