// Images with real layers in a temporary store that keeps them packed, as a thin client's does.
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
import Solver
import Stages
import SystemPackage
import TestSupport
import Testing

final class BuiltImages {
    let root = TemporaryPath.unique()
    let store: Store
    let registry = RegistryClient(RegistryConfiguration(now: { 0 }, jitter: { 0 }, logger: Logger(label: "test")))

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

    /// The lowest `baseCount` layers, and the labels, are those of a base image.
    func stage(
        _ layers: [[TarFile]], platform: String = "linux/amd64", baseCount: Int = 0, labels: [String: String] = [:]
    ) throws -> [FinishedImage] {
        var config = ImageConfig(platform: try Platform(platform))
        config.config.labels = labels
        var (blobs, built) = ([Descriptor](), [LayerID]())
        for files in layers {
            let tar = EncodedDocument(bytes: try TarFile.archive(files), mediaType: .dockerLayerTar)
            _ = try store.blobs.write { try $0.append(tar.bytes) }
            let packed = try store.layers.recompress(tar.digest, holding: tar.digest, as: .standard, cores: 1)
            if blobs.count < baseCount {
                blobs.append(Descriptor(mediaType: .dockerLayerGzip, digest: packed.digest, size: packed.byteCount))
                config.diffIDs.append(tar.digest)
                config.history.append(HistoryEntry(created: Self.baseCreated))
            } else {
                try store.layers.add(packed.digest, expecting: tar.digest)
                built.append(LayerID(diffID: tar.digest, byteCount: Int64(tar.bytes.count)))
            }
        }
        let manifest = Manifest(config: config.encoded().descriptor, layers: blobs)
        let base = BaseImage(
            reference: try ImageReference("registry.invalid/base"), manifestDigest: manifest.encoded().digest,
            manifest: manifest, config: config)
        let content = StageContent(
            root: .base(base), layers: built,
            changes: built.map { _ in .history(createdBy: "RUN", isEmptyLayer: false) })
        let order = AssemblyRequest(digest: StageDigest(of: [platform]), content: content, platform: config.platform)
        return [try ImageAssembler(store: store) { 1_893_553_445_678 }.image(of: order)]
    }

    func index(_ images: [FinishedImage]...) -> [FinishedImage] { Array(images.joined()) }

    /// `@` in an output stands for the temporary directory.
    @discardableResult
    func write(
        _ images: [FinishedImage], to outputs: String..., sourceDate: Int64? = nil,
        _ change: (inout OutputFlags) -> Void = { _ in }
    ) async throws -> WrittenOutputs {
        var flags = OutputFlags()
        flags.outputs = outputs.map { $0.replacing("@", with: root) }
        change(&flags)
        return try await OutputPlan(flags, platforms: images.map(\.platform))
            .write(
                OutputSource(images, sourceDate: sourceDate, facts: buildFacts()), through: export,
                threads: Self.threads)
    }

    /// As a remote client's build with the options of `facts`.
    @discardableResult
    func send(
        _ images: [FinishedImage], to client: any OutputClient, _ exporters: ClientExporter..., facts: BuildFacts
    ) async throws -> (response: [String: String], summary: [String]) {
        let written = try await OutputPlan(
            exporters, options: facts.options, platforms: images.map(\.platform), client: client
        )
        .write(OutputSource(images, sourceDate: nil, facts: facts), through: export, threads: Self.threads)
        return (written.response, written.summary)
    }

    var export: ImageExport {
        ImageExport(store: store, client: registry, fetcher: LayerFetcher(store: store, registry: registry)) { _ in }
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
