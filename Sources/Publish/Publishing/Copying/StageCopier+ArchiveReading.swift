// Reads an archive of stages that werf or weft wrote.
import BlobStore
import Digests
import FoundationEssentials
import Images
import Layers
import Solver
package import SystemPackage

extension StageCopier {
    /// Puts the archive's blobs into the store, so that a damaged archive is noticed before anything is published.
    package func read(archive path: FilePath) throws -> StageSet {
        let layout = StageArchiveLayout.self
        do {
            let file = try FileDescriptor.open(path, .readOnly, options: .closeOnExec)
            defer { try? file.close() }
            let reader = try FileArchiveReader(ByteSource(file))
            var stages: [String: (stage: StageSet.Stage, isExact: Bool)] = [:]
            var blobs: Set<BlobDigest> = []
            while let name = try reader.next() {
                let tag = String(name.dropFirst(layout.directory.count).dropLast(layout.suffix.count))
                guard name == layout.directory + tag + layout.suffix, TagListing.isStageOrIndex(tag) else {
                    throw PublishingError(
                        "its file \(PrintableText.quoted(name)) is not a stage: name an archive of `stages copy`")
                }
                let packed = try ScratchFile(in: store.root)
                try reader.read(into: packed.append)
                let files = try withExtendedLifetime(packed) { try ArchivedFiles(packed.content, store) }
                blobs.formUnion(files.blobs.values.map(\.digest))
                stages[tag] = (try files.stage(tag), files.hasManifest)
            }
            // An index has the original manifests of its platforms' stages.
            let indexed = stages.values.filter { $0.stage.index != nil }.flatMap(\.stage.images)
            let originals = Dictionary(indexed.map { ($0.blobs.map(\.digest), $0) }) { first, _ in first }
            let restored = stages.values.map { stage, isExact in
                guard !isExact else { return stage }
                let images = stage.images.map { originals[$0.blobs.map(\.digest)] ?? $0 }
                return StageSet.Stage(tag: stage.tag, index: stage.index, images: images)
            }
            return StageSet(restored, from: .archive(path, blobs: blobs))
        } catch  where !(error is CancellationError) {
            throw PublishingError("can't read the archive \(path): \(error)")
        }
    }
}

/// These are the files of one stage's archive, each as a blob of the store.
private struct ArchivedFiles {
    private typealias Layout = StageArchiveLayout

    private struct DockerEntry: Decodable {
        let config: String
        let layers: [String]?

        enum CodingKeys: String, CodingKey {
            case config = "Config"
            case layers = "Layers"
        }
    }

    private(set) var blobs: [String: (digest: BlobDigest, size: Int64)] = [:]
    private let store: Store

    private static let filesMax = 10 * Manifest.layersMax

    init(_ source: ByteSource, _ store: Store) throws {
        self.store = store
        let reader = try FileArchiveReader(source)
        while let name = try reader.next() {
            try Task.checkCancellation()
            guard blobs.count < Self.filesMax else { throw PublishingError("a stage has over \(Self.filesMax) files") }
            let blob = try store.blobs.write { writer in try reader.read { try writer.append($0) } }
            try store.pins.leaseBlobs([blob.digest])
            blobs[name] = blob
        }
    }

    var hasManifest: Bool { blobs[Layout.manifest] != nil }

    func stage(_ tag: String) throws -> StageSet.Stage {
        do {
            guard StageID(tag: tag) == nil else { return StageSet.Stage(tag: tag, index: nil, images: [try image()]) }
            guard case .index(let list) = try ManifestDocument(try bytes(Layout.layoutIndex), contentType: nil),
                let entry = list.manifests.first, list.manifests.count == 1,
                case let content = try bytes(Layout.path(of: entry.digest)),
                case .index(let index) = try ManifestDocument(content, contentType: entry.mediaType)
            else { throw PublishingError("its layout does not hold exactly one index") }
            let images = try index.manifests.map {
                try StageSet.Image(try bytes(Layout.path(of: $0.digest)), contentType: $0.mediaType)
            }
            return StageSet.Stage(
                tag: tag, index: EncodedDocument(bytes: content, mediaType: index.mediaType), images: images)
        } catch { throw PublishingError("the stage \(tag): \(error)") }
    }

    private func image() throws -> StageSet.Image {
        if hasManifest { return try StageSet.Image(try bytes(Layout.manifest), contentType: nil) }
        let list = Data(try bytes(Layout.dockerList))
        guard let entries = try? JSONDecoder().decode([DockerEntry].self, from: list), let entry = entries.first,
            entries.count == 1
        else { throw PublishingError("its \(Layout.dockerList) does not list exactly one image") }
        let config = try blob(entry.config)
        let manifest = Manifest(
            config: Descriptor(mediaType: .dockerConfig, digest: config.digest, size: config.size),
            layers: try (entry.layers ?? []).map(layer))
        return StageSet.Image(document: manifest.encoded(), manifest: manifest)
    }

    /// Docker's format has no media types.
    private func layer(_ name: String) throws -> Descriptor {
        let (digest, size) = try blob(name)
        let head = try OwnedBlob(store.blobs.open(digest)).read(0, min(LayerCompression.headBytes, Int(size)))
        let type = LayerCompression(head: head).mediaType
        return Descriptor(mediaType: type, digest: digest, size: size)
    }

    private func blob(_ name: String) throws -> (digest: BlobDigest, size: Int64) {
        guard let blob = blobs[name] else { throw PublishingError("it lacks the file \(PrintableText.quoted(name))") }
        return blob
    }

    private func bytes(_ name: String) throws -> [UInt8] {
        try store.blobs.read(try blob(name).digest, atMost: Manifest.bytesMax)
    }
}
