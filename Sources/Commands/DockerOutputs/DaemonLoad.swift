// Loads an image into Docker without the layers that the daemon has (DockerOutputs.md).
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
        let omitted =
            storage == .classic ? try await chainBlobs(in: daemon.layers(of: daemon.ids())) : try await loadedBlobs()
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
    private func loadedBlobs() async throws -> Set<BlobDigest> {
        let loads = image.layerBlobs.map {
            ($0.blob.digest, Self.versions(in: export.store.records(.loadedBlobs).text(for: $0.blob.digest)))
        }
        let present = Set(try await daemon.versions(of: Set(loads.flatMap(\.1).map(\.id)).sorted()))
        return Set(loads.compactMap { blob, versions in present.isDisjoint(with: versions) ? nil : blob })
    }

    private static func versions(in record: String?) -> [DaemonImages.Version] {
        record?.split(separator: " ").compactMap(DaemonImages.Version.init) ?? []
    }

    private func noteLoad(in storage: DaemonImages.Storage) async throws {
        guard storage == .containerd,
            let loaded = try await daemon.versions(of: [image.identity.descriptor.digest]).first
        else { return }
        for (blob, _) in image.layerBlobs {
            _ = try? export.store.records(.loadedBlobs).update(blob.digest) { record in
                let earlier = Self.versions(in: record).filter { $0.id != loaded.id }
                return ([loaded] + earlier).prefix(Self.rememberedMax).map(\.text).joined(separator: " ")
            }
        }
    }
}
