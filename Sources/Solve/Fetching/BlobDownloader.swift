// Downloads blobs of registries into the store, from cache repos where they have them.
package import BlobStore
package import Digests
package import Images
import Layers
package import Registry
package import Reports

package struct BlobDownloader: Sendable {
    private let store: Store
    private let registry: RegistryClient
    private let caches: CacheRepos?

    /// Bytes of one blob that are fetched; a greater one is refused before it fills the disk.
    package static let blobBytesMax: Int64 = 64 << 30

    package init(store: Store, registry: RegistryClient, caches: CacheRepos?) {
        self.store = store
        self.registry = registry
        self.caches = caches
    }

    /// The same downloader on a node, for the request of a client.
    package func using(_ offer: MirrorOffer) -> BlobDownloader {
        BlobDownloader(
            store: store, registry: RegistryClient(sharing: registry, as: NoCredentials(), offered: offer),
            caches: caches)
    }

    /// The mirrors from which this host reads these repositories.
    package func mirrorsInUse(for repositories: [RepositoryName]) -> ClientMirrors {
        Dictionary(repositories.map { ($0, registry.mirrorsInUse(for: $0)) }) { $1 }.filter { !$0.value.isEmpty }
    }

    package func probe(_ target: RegistryTarget) async throws -> [RegistryFinding] {
        try await RegistryProbe(target, through: registry).run()
    }

    /// Fetches a blob of an image and sees that it unpacks to the layer that the image says it is; false when the store
    /// has it.
    package func fetch(
        _ layer: Descriptor, unpackingTo diffID: BlobDigest, of image: ImageReference,
        report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> Bool {
        try await fetch(layer, of: image, report: report) {
            try store.layers.verify(layer.digest, unpacksTo: diffID) { try Task.checkCancellation() }
        }
    }

    /// Proves that the image's registry gives this client the layer.
    package func prove(
        _ layer: Descriptor, unpacksTo diffID: BlobDigest, of image: ImageReference,
        report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws {
        try await download(layer, of: image, report: report)
        guard !store.layers.contains(diffID, as: layer.digest) else { return }
        try store.layers.verify(layer.digest, unpacksTo: diffID) { try Task.checkCancellation() }
    }

    /// Downloads a blob even if the store has it: anybody can write a manifest that names it.
    func download(_ layer: Descriptor, of image: ImageReference, report: @escaping @Sendable (BuildEvent) -> Void)
        async throws
    {
        guard !image.repository.isOfClient else { throw BuildingError("\(image) is in no registry") }
        guard try await !fetch(layer, of: image, report: report) else { return }
        try await registry.fetchBlob(layer.digest, size: layer.size, of: image.repository, restart: {}, into: { _ in })
    }

    /// A stored blob that `use` finds damaged is removed, and downloaded again.
    func fetch(
        _ layer: Descriptor, of image: ImageReference, report: @escaping @Sendable (BuildEvent) -> Void,
        _ use: () throws -> Void
    ) async throws -> Bool {
        let isFetched = try await fetch(layer, of: image, report: report)
        do {
            try use()
            return isFetched
        } catch let error as StoreError where !isFetched && error.isMissingBlob {
            try await fetch(layer, of: image, report: report)
            try use()
            return true
        }
    }

    /// Fetches a blob of an image; false when the store has it.
    @discardableResult
    package func fetch(
        _ layer: Descriptor, of image: ImageReference, report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> Bool {
        try store.pins.leaseBlobs([layer.digest])
        if try isHere(layer) { return false }
        guard image.repository.registry != RepositoryName.layouts else { throw MissingLayoutBlob(digest: layer.digest) }
        guard layer.size <= Self.blobBytesMax else {
            throw BuildingError(
                "the layer \(layer.digest) of \(image) has \(layer.size) bytes; the limit is "
                    + "\(Self.blobBytesMax)")
        }
        await store.evictor?.makeSpace(for: layer.size)
        guard let download = try await waitForPartial(layer) else { return false }
        let isContinued = download.offset > 0
        do {
            try await receive(layer, of: image, into: download, report)
        } catch StoreError.corrupt where isContinued {
            // What came earlier may be what is wrong, from a registry that was repaired since.
            guard let download = try await waitForPartial(layer) else { return false }
            try await receive(layer, of: image, into: download, report)
        }
        return true
    }

    private func isHere(_ layer: Descriptor) throws -> Bool {
        guard let size = try store.blobs.verifiedSize(layer.digest) else { return false }
        guard size != layer.size else { return true }
        throw StoreError.wrongSize(of: "blob \(layer.digest)", expected: layer.size, actual: size)
    }

    private func receive(
        _ layer: Descriptor, of image: ImageReference, into download: PartialBlob,
        _ report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws {
        let transfer = Transfer(.pull, subject: image.description, blob: layer.digest)
        let box = PartialBox(download)
        let restart = { try box.partial.restart() }
        let sink = { (chunk: [UInt8]) in
            try box.partial.append(chunk)
            report(.transferred(transfer, byteCount: box.partial.offset, total: layer.size))
        }
        do {
            let isCached =
                try await caches?.fetch(layer, from: { box.partial.offset }, restart: restart, into: sink) ?? false
            if !isCached {
                try await registry.fetchBlob(
                    layer.digest, size: layer.size, of: image.repository, from: box.partial.offset,
                    restart: restart, into: sink)
            }
        } catch {
            // Wrong bytes would spoil the next try, and on a full disk the space is what is needed.
            if Self.isWorthless(error) { try? download.discard() }
            throw error
        }
        try download.finish()
    }

    private static func isWorthless(_ error: any Error) -> Bool {
        (error as? RegistryError)?.isBroken == true || StoreError.isDiskFull(error)
    }

    /// Another process may fetch the same blob: whoever comes second waits and finds it there.
    private func waitForPartial(_ layer: Descriptor) async throws -> PartialBlob? {
        while true {
            if try isHere(layer) { return nil }
            if let partial = try store.blobs.partial(layer.digest, size: layer.size) { return partial }
            try await Task.sleep(for: .milliseconds(200))
        }
    }
}

extension RepositoryName {
    /// Whether it stands for an OCI layout or for the store of a build's client, and so for no registry.
    package var isOfClient: Bool { [Self.layouts, Self.localStore].contains(registry) }
}

/// Hands a download to the closure that feeds it.
// Safety: the registry calls its sink one chunk after the other, and nobody else touches the value until it returns.
private final class PartialBox: @unchecked Sendable {
    let partial: PartialBlob

    init(_ partial: PartialBlob) { self.partial = partial }
}
