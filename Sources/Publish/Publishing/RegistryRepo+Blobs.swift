// The blobs of a publication: inherited layers are mounted or fetched, new ones are compressed; what is there stays there.
import BlobStore
import Digests
import Fetching
import Images
import Layers
import Registry
import Reports
import Solver
import Stages

extension RegistryRepo {
    /// Makes the repository have the layer, and gives the descriptor under which it has it. `isPulled`: it had to be
    /// fetched from the base's registry for that.
    func upload(
        _ layer: ImageDraft.DraftLayer, of root: BaseImage?, _ order: PublishOrder
    ) async throws -> (descriptor: Descriptor, isPulled: Bool) {
        let (subject, built) = (order.title.description, order.content.layers.map(\.diffID))
        if let inherited = layer.inherited, root?.reference.repository == repository { return (inherited, false) }
        return try await uploadedLayers.ensure(layer) {
            do {
                return try await uploadOnce(layer, of: root, built: built, subject)
            } catch StoreError.corrupt {
                // The blob had rotted on this disk and is gone: it is made or fetched once more.
                return try await uploadOnce(layer, of: root, built: built, subject)
            }
        }
    }

    private func uploadOnce(
        _ layer: ImageDraft.DraftLayer, of root: BaseImage?, built: [BlobDigest], _ subject: String
    ) async throws -> (descriptor: Descriptor, isPulled: Bool) {
        if let inherited = layer.inherited, let root {
            let upload = LayerUpload(
                layer.diffID, as: inherited, above: built, to: repository, mountFrom: root.reference.repository,
                subject: subject)
            if try await supply.uploads?.upload(upload, with: client, report: report) != nil {
                return (inherited, false)
            }
            return (inherited, try await copy(inherited, layer.diffID, of: root, subject))
        }
        // Nodes may have the layer in different blobs: the manifest names the one that was uploaded.
        let compression = supply.compression ?? .standard
        let upload = LayerUpload(layer.diffID, compression: compression, to: repository, subject: subject)
        if let blob = try await supply.uploads?.upload(upload, with: client, report: report) { return (blob, false) }
        // This host built it, or only nodes have it whose word is not taken: then it is fetched, and checked.
        let name = LayerName(diffID: layer.diffID, byteCount: layer.byteCount ?? 0)
        try await supply.bring([name], report: report)
        let blob = try store.layers.compressed(layer.diffID, as: compression, cores: compression.threads) {
            try Task.checkCancellation()
        }
        try await push(blob.digest, blob.byteCount, subject: subject)
        return (try blob.descriptor(in: store), false)
    }

    /// A layer of another repository: where the registry neither has nor mounts it, it is fetched and read before it
    /// is published under the name that its image gives it. True when it was fetched.
    func copy(
        _ layer: Descriptor, _ diffID: BlobDigest, of root: BaseImage, _ subject: String
    ) async throws -> Bool {
        guard root.reference.repository != repository else { return false }
        let (store, supply, report) = (store, supply, report)
        let blob = LazyBlob {
            let isFetched = try await supply.fetch(layer, unpackingTo: diffID, of: root, report: report)
            return (try OwnedBlob(store.blobs.open(layer.digest)), isFetched)
        }
        try await push(layer.digest, layer.size, from: root.reference.repository, blob, subject)
        return await blob.isFetched
    }

    /// A blob that lies in the store.
    func push(_ digest: BlobDigest, _ size: Int64, subject: String, asksFirst: Bool = true) async throws {
        let store = store
        let blob = LazyBlob { (try OwnedBlob(store.blobs.open(digest)), false) }
        try await push(digest, size, from: nil, blob, subject, asksFirst: asksFirst)
    }

    private func push(
        _ digest: BlobDigest, _ size: Int64, from other: RepositoryName?, _ blob: LazyBlob, _ subject: String,
        asksFirst: Bool = true
    ) async throws {
        let transfer = Transfer(.push, subject: subject, blob: digest)
        let report = report
        do {
            try await client.pushBlob(
                digest, size: size, to: repository, mountFrom: other, asksFirst: asksFirst,
                progress: { report(.transferred(transfer, byteCount: $0, total: size)) },
                source: { offset, count in try await blob.file().read(offset, count) })
        } catch let error as RegistryError where error.isBroken {
            // Other bytes came there than the digest says: perhaps they are wrong here already.
            if store.blobs.contains(digest) { try store.blobs.verify(digest) }
            throw error
        }
    }
}
