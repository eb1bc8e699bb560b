// Stages with real layers in a temporary store that keeps them packed, as a thin client's does.
import BlobStore
import Digests
import DockerOutputs
import Fetching
import Foundation
import Images
import Layers
import Linux
import Logging
import Publishing
import Registry
import Reports
import Stages
import SystemPackage
import TestSupport
import Testing

final class BuiltImages {
    private struct Repo: PublishedLayers {
        var images: [StageID: BaseImage] = [:]
        let isLocal = true

        func image(of stage: StageID) async throws -> BaseImage { try #require(images[stage]) }
        func stage(_ reference: ImageReference) -> StageID? { nil }
    }

    let root = TemporaryPath.unique()
    let store: Store
    let registry = RegistryClient(RegistryConfiguration(now: { 0 }, jitter: { 0 }, logger: Logger(label: "test")))
    private var repo = Repo()

    static let created = "2030-01-02T03:04:05.678Z"
    static let baseCreated = "2020-01-01T00:00:00Z"
    private static let threads = BlockingThreads(count: 2)

    init() throws {
        try FileManager.default.createDirectory(atPath: root, withIntermediateDirectories: false)
        store = try Store(root: FilePath(root + "/store"), layers: .packed)
    }

    deinit {
        try? store.close()
        try? Kernel.removeTree(FileName(root))
    }

    /// The lowest `baseCount` layers are those of a base image.
    func stage(
        _ layers: [[TarFile]], platform: String = "linux/amd64", baseCount: Int = 0, labels: [String: String] = [:]
    ) throws -> ImageRecord {
        var config = ImageConfig(platform: try Platform(platform))
        (config.created, config.config.labels) = (Self.created, labels)
        var descriptors: [Descriptor] = []
        for (index, files) in layers.enumerated() {
            let tar = EncodedDocument(bytes: try TarFile.archive(files), mediaType: .dockerLayerTar)
            _ = try store.blobs.write { try $0.append(tar.bytes) }
            let packed = try store.layers.recompress(tar.digest, holding: tar.digest, as: .standard, cores: 1)
            descriptors.append(Descriptor(mediaType: .dockerLayerGzip, digest: packed.digest, size: packed.byteCount))
            config.diffIDs.append(tar.digest)
            config.history.append(HistoryEntry(created: index < baseCount ? Self.baseCreated : Self.created))
        }
        let id = StageID(digest: StageDigest(of: ["\(repo.images.count)"]), timestamp: 1_700_000_000_000)
        let manifest = Manifest(config: config.encoded().descriptor, layers: descriptors)
        repo.images[id] = BaseImage(
            reference: try ImageReference("local.invalid/docker-build:\(id)"),
            manifestDigest: manifest.encoded().digest,
            manifest: manifest, config: config)
        let facts = StageFacts(
            id: id, name: "", imageID: manifest.config.digest, manifestDigest: nil, createdAt: 0, byteCount: 0,
            addedByteCount: nil, commit: "")
        return ImageRecord(
            name: "", configType: .dockerfile, repo: ":local", facts: facts, platform: platform, isFinal: true,
            isRebuilt: true, duration: .zero, stages: [])
    }

    func index(_ records: ImageRecord...) -> ImageRecord {
        ImageRecord(index: records[0].facts, repo: ":local", of: records)
    }

    /// `@` in an output stands for the temporary directory.
    @discardableResult
    func write(
        _ record: ImageRecord, to outputs: String..., sourceDate: Int64? = nil,
        _ change: (inout OutputFlags) -> Void = { _ in }
    ) async throws -> WrittenOutputs {
        var flags = OutputFlags()
        flags.outputs = outputs.map { $0.replacing("@", with: root) }
        change(&flags)
        return try await OutputPlan(flags, platforms: Self.platforms(of: record))
            .write(record, sourceDate: sourceDate, export: export, store: store, threads: Self.threads)
    }

    /// As a remote client's build with the options of `facts`.
    @discardableResult
    func send(
        _ record: ImageRecord, to client: any OutputClient, _ exporters: ClientExporter..., facts: BuildFacts
    ) async throws -> (response: [String: String], summary: [String]) {
        try await ClientOutputs(
            exporters, options: facts.options, platforms: Self.platforms(of: record), client: client
        )
        .write(record, sourceDate: nil, facts: facts, export: export, store: store, threads: Self.threads)
    }

    var export: ImageExport {
        let supply = LayerSupply(store: store, registry: registry, published: repo)
        return ImageExport(store: store, client: registry, supply: supply, images: repo) { _ in }
    }

    private static func platforms(of record: ImageRecord) throws -> [Platform] {
        try (record.platforms.isEmpty ? [record] : record.platforms).map { try Platform($0.platform) }
    }

    // MARK: Files below `root`

    func bytes(_ name: String) throws -> [UInt8] { Array(try Data(contentsOf: URL(filePath: root + "/" + name))) }

    func text(_ name: String) throws -> String { String(decoding: try bytes(name), as: UTF8.self) }

    func names(_ name: String) throws -> [String] {
        try FileManager.default.contentsOfDirectory(atPath: root + "/" + name).sorted()
    }

    /// A symbolic link is not followed.
    func status(_ name: String) throws -> FileStatus? {
        try Kernel.status(FileName(root + "/" + name), at: Kernel.workingDirectory)
    }

    func put(_ name: String, _ text: String, mode: UInt32 = 0o644) throws {
        let path = FilePath(root + "/" + name)
        _ = try Kernel.ensureDirectoryAndParents(path.removingLastComponent(), mode: 0o755)
        try AtomicFile.write(Array(text.utf8), to: path, mode: mode, durability: .none)
    }
}

/// What `body` throws, as people read it; empty if it succeeds.
func failure(_ body: () async throws -> Void) async -> String {
    do { try await body() } catch { return "\(error)" }
    return ""
}
