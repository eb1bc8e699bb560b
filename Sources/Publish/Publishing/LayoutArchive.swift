// Writes an OCI image layout into one tar, as buildx does for `type=oci` and `type=docker`.
import BlobStore
package import Digests
package import Images
import Layers
import Tasks

// Safety: bytes are handed on within the call that gives them.

/// All layers that the archive holds are fetched and verified when it is created, so a lost one is noticed before any
/// byte is written.
package struct LayoutArchive: Sendable {
    private let export: ImageExport
    private let image: ImageDocuments
    private let names: [ImageReference]
    private let isForDocker: Bool
    private let omitted: Set<BlobDigest>

    package var identity: ImageIdentity { image.identity }
    package var layerByteCount: Int64 { image.layers.reduce(0) { $0 + $1.blob.size } }

    /// Brings every layer to the store, so that a lost one is noticed before a stream has begun.
    ///
    /// - Parameters:
    ///   - isForDocker: adds manifest.json, which Docker's classic image store needs and which can't hold an index.
    ///   - omitted: blobs of layers that `write` leaves out, since the reader has them.
    package init(
        _ image: ImageDocuments, names: [ImageReference], isForDocker: Bool, omitting omitted: Set<BlobDigest> = [],
        from export: ImageExport
    )
        async throws
    {
        self.export = export
        self.image = image
        self.names = names
        self.isForDocker = isForDocker
        self.omitted = omitted
        _ = try await mapBounded(
            image.layers.filter { !omitted.contains($0.blob.digest) }, atOnce: ImageExport.layersAtOnce
        ) {
            try await export.blobs.fetchVerified($0.layer)
        }
    }

    package func write(to output: @escaping (UnsafeRawBufferPointer) throws -> Void) async throws {
        let archive = try unsafe FileArchive(output)
        func add(_ name: String, _ bytes: [UInt8]) throws {
            try archive.begin(name, size: Int64(bytes.count))
            try archive.append(bytes)
        }
        var written = omitted
        for (blob, _) in image.layers where written.insert(blob.digest).inserted {
            try archive.begin(Self.path(blob.digest), size: blob.size)
            try PackedBlob.copy(blob, from: export.store.blobs) { try archive.append($0) }
        }
        for document in image.documents where written.insert(document.digest).inserted {
            try add(Self.path(document.digest), document.bytes)
        }
        let entries = names.isEmpty ? [image.identity.descriptor] : names.map(image.entry(named:))
        try add("index.json", ManifestIndex(mediaType: .ociIndex, manifests: entries).encoded().bytes)
        if isForDocker, let config = image.identity.config { try add("manifest.json", dockerManifest(config).bytes) }
        try add("oci-layout", ImageDocuments.layoutVersion)
        try archive.close()
    }

    /// Gives the blobs of the layout one by one instead, each after those that it names. Their bytes are not verified.
    package func forEachBlob(
        _ take: (Descriptor, @escaping @Sendable (_ offset: Int64, _ count: Int) throws -> [UInt8]) async throws -> Void
    ) async throws {
        for (blob, _) in image.layers {
            let file = try OwnedBlob(export.store.blobs.open(blob.digest))
            do { try await take(blob, file.read) } catch  where !(error is CancellationError) {
                // This removes a damaged blob, so that the next build does not fail on it.
                try export.store.blobs.verify(blob.digest)
                throw error
            }
        }
        for document in image.documents {
            try await take(document.descriptor) { Array(document.bytes.dropFirst(Int($0)).prefix($1)) }
        }
    }

    private func dockerManifest(_ config: BlobDigest) -> CanonicalJSON {
        .array([
            .object([
                "Config": .text(Self.path(config)), "RepoTags": .texts(names.map(DockerArchive.familiar)),
                "Layers": .texts(image.layers.map { Self.path($0.blob.digest) }),
            ])
        ])
    }

    private static func path(_ digest: BlobDigest) -> String { "blobs/sha256/" + digest.hex }
}
