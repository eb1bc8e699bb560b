// Loads an image into Docker without the layers that the daemon has (DockerBuild.md#outputs).
import BlobStore
import Digests
import Images
import Publishing

// Safety: the archive's bytes are written within the call that gives them.

struct DaemonLoad: Sendable {
    /// Fewer bytes are sent in less time than the questions take.
    private static let omittedBytesMin: Int64 = 1 << 20
    /// Of the loaded images that have one blob.
    private static let rememberedMax = 16

    private let image: ImageDocuments
    private let names: [ImageReference]
    private let export: ImageExport
    private let loader: DockerLoader
    private let daemon = DaemonImages(program: "docker")

    init(_ image: ImageDocuments, names: [ImageReference], from export: ImageExport) throws {
        self.image = image
        self.names = names
        self.export = export
        loader = try DockerLoader(program: daemon.program)
    }

    /// Sends the whole archive unless the daemon has the image after one without those layers.
    func run() async throws {
        let isLarge = image.layerBlobs.reduce(0) { $0 + $1.blob.size } >= Self.omittedBytesMin
        guard isLarge, let config = image.identity.config, let storage = try await daemon.storage() else {
            try await send(omitting: [])
            return
        }
        let ids = try await daemon.ids()
        let omitted =
            storage == .classic
            ? chainBlobs(in: try await daemon.layers(of: ids))
            : loadedBlobs(in: Set(try await daemon.versions(of: ids)))
        let id = storage == .classic ? config : image.identity.descriptor.digest
        if !omitted.isEmpty, try await load(omitting: omitted, as: id) { return try await noteLoad(in: storage) }
        if Self.isUnpacked(try await send(omitting: [])) { try await noteLoad(in: storage) }
    }

    /// Gives what `docker load` has printed.
    @discardableResult
    private func send(omitting omitted: Set<BlobDigest>) async throws -> String {
        let archive = try await LayoutArchive(image, names: names, isForDocker: true, omitting: omitted, from: export)
        return try await unsafe loader.load { try await unsafe archive.write(to: $0) }
    }

    private func load(omitting omitted: Set<BlobDigest>, as id: BlobDigest) async throws -> Bool {
        do {
            guard Self.isUnpacked(try await send(omitting: omitted)) else { return false }
        } catch is PublishingError { return false }
        return try await daemon.layers(of: [id]) == [image.layerBlobs.map(\.diffID)]
    }

    /// With containerd, `docker load` prints such a failure and exits with 0.
    private static func isUnpacked(_ output: String) -> Bool { !output.contains("Error unpacking image") }

    /// The blobs of the longest chain of lowest layers that one of `images` has too, unless the image uses them again above it.
    private func chainBlobs(in images: [[BlobDigest]]) -> Set<BlobDigest> {
        let layers = image.layerBlobs
        let count = images.map { zip($0, layers).prefix { $0 == $1.diffID }.count }.max() ?? 0
        return Set(layers[..<count].map(\.blob.digest)).subtracting(layers[count...].map(\.blob.digest))
    }

    /// containerd may have a layer in another compression, and Docker does not name an image's blobs. So only the blobs of images
    /// that this store has loaded count. An image that was pulled again does not: a pull skips the blobs of unpacked layers.
    ///
    /// - Parameter images: as `DaemonImages.versions` gives them.
    private func loadedBlobs(in images: Set<BlobDigest>) -> Set<BlobDigest> {
        let blobs = image.layerBlobs.map(\.blob.digest)
        return Set(blobs.filter { !images.isDisjoint(with: Self.images(in: export.store.loadedBlobs.text(for: $0))) })
    }

    private static func images(in record: String?) -> [BlobDigest] {
        record?.split(separator: " ").compactMap { BlobDigest(hex: $0) } ?? []
    }

    private func noteLoad(in storage: DaemonImages.Storage) async throws {
        guard storage == .containerd, let id = try await daemon.versions(of: [image.identity.descriptor.digest]).first
        else { return }
        for (blob, _) in image.layerBlobs {
            _ = try? export.store.loadedBlobs.update(blob.digest) { record in
                ([id] + Self.images(in: record).filter { $0 != id }).prefix(Self.rememberedMax).map(\.hex).joined(
                    separator: " ")
            }
        }
    }
}
