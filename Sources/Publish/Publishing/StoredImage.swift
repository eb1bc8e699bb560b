// Keeps the manifest and config of a published stage in the store, for later builds.
import BlobStore
import Digests
import Images
import Stages

/// This is a stage's decoded manifest and config, with the digests of their original bytes.
struct StoredImage: Sendable {
    let manifest: Manifest
    let manifestDigest: BlobDigest
    let config: ImageConfig
    let configDigest: BlobDigest

    /// Nil when a part is not in the store, or not whole.
    static func read(_ manifestDigest: BlobDigest, from blobs: BlobDirectory) throws -> StoredImage? {
        do {
            let bytes = try blobs.read(manifestDigest, atMost: Manifest.bytesMax)
            guard case .image(let manifest) = try ManifestDocument(bytes, contentType: nil) else { return nil }
            let config = try blobs.read(manifest.config.digest, atMost: ImageConfig.bytesMax)
            return try StoredImage(manifest, digest: manifestDigest, config: config)
        } catch let error as StoreError where error.isMissingBlob { return nil }
    }

    static func write(_ documents: [EncodedDocument], to store: Store) throws {
        let blobs = store.blobs
        try store.pins.leaseBlobs(documents.map(\.digest))
        for document in documents where (try? blobs.verifiedSize(document.digest)) == nil {
            try blobs.write(expecting: document.digest) { try $0.append(document.bytes) }
        }
    }

    var summary: StageSummary {
        StageSummary(
            manifestDigest: manifestDigest, configDigest: configDigest,
            createdAt: Timestamp.nanoseconds(config.created),
            byteCount: manifest.layers.reduce(0) { $0 + $1.size },
            labels: config.config.labels.filter { StageLabel.isService($0.key) }, diffIDs: config.diffIDs)
    }

    func base(_ reference: ImageReference) -> BaseImage {
        BaseImage(reference: reference, manifestDigest: manifestDigest, manifest: manifest, config: config)
    }
}

extension StoredImage {
    /// Throws unless `config` is the one that `manifest` names.
    init(manifest bytes: [UInt8], config configBytes: [UInt8]) throws {
        guard case .image(let manifest) = try ManifestDocument(bytes, contentType: nil),
            manifest.config.digest == BlobDigest(of: configBytes)
        else { throw UnusableStage(description: "its config does not match its manifest") }
        try self.init(manifest, digest: BlobDigest(of: bytes), config: configBytes)
    }

    /// - Parameter bytes: verified against the manifest's descriptor.
    init(_ manifest: Manifest, digest: BlobDigest, config bytes: [UInt8]) throws {
        let config = try ImageConfig(bytes)
        try manifest.check(config: config)
        self.init(manifest: manifest, manifestDigest: digest, config: config, configDigest: manifest.config.digest)
    }
}
