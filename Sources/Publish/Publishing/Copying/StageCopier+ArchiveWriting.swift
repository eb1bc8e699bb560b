// Writes stages into an archive that werf can read.
import BlobStore
import Digests
import Images
import Layers
package import SystemPackage
import Tasks

// Safety: bytes are handed on within the call that gives them.

extension StageCopier {
    private typealias Layout = StageArchiveLayout

    /// The file appears whole or not at all.
    package func write(_ set: StageSet, to path: FilePath, onDone: (String, Outcome) -> Void) async throws {
        for stage in set.stages where stage.index == nil {
            // werf would publish any other layer as a gzip one.
            guard stage.images.flatMap(\.manifest.layers).allSatisfy({ $0.mediaType.compression == .gzip }) else {
                throw PublishingError(
                    "the stage \(stage.tag) has a layer that is not compressed with gzip, which werf's archive can't "
                        + "hold: copy between registries, or build with gzip")
            }
        }
        let output = try OutputFile(path)
        let stream = unsafe ChunkStream(cores: 1) { try unsafe output.append($0) }
        let archive = try unsafe FileArchive { try unsafe stream.append($0) }
        var archived: Set<BlobDigest> = []
        for stage in set.stages {
            // As in werf, an index leaves out the layers that an earlier stage has.
            let omitted = stage.index == nil ? [] : archived
            var seen = omitted
            let blobs = stage.images.flatMap(\.blobs).filter { seen.insert($0.digest).inserted }
            _ = try await mapBounded(blobs, atOnce: RegistryRepo.layersAtOnce) { try await bring($0, from: set.origin) }
            let packed = try pack(stage, blobs)
            try archive.begin(Layout.directory + stage.tag + Layout.suffix, size: packed.size)
            try withExtendedLifetime(packed) {
                let content = packed.content
                while case let part = try content.next(atMost: 256 << 10), !part.isEmpty { try archive.append(part) }
            }
            archived.formUnion(stage.images.flatMap(\.manifest.layers).map(\.digest))
            onDone(stage.tag, .copied)
        }
        try archive.close()
        _ = try stream.finish()
        try output.finish()
    }

    /// A tar names a file's size before its bytes, so each inner archive is written to disk first.
    private func pack(_ stage: StageSet.Stage, _ blobs: [Descriptor]) throws -> ScratchFile {
        let file = try ScratchFile(in: store.root)
        let stream = unsafe ChunkStream(cores: 1) { try file.append(unsafe Array($0)) }
        let archive = try unsafe FileArchive { try unsafe stream.append($0) }
        func add(_ name: String, _ bytes: [UInt8]) throws {
            try archive.begin(name, size: Int64(bytes.count))
            try archive.append(bytes)
        }
        func addBlobs(named name: (Descriptor) -> String) throws {
            for blob in blobs {
                try archive.begin(name(blob), size: blob.size)
                try PackedBlob.copy(blob, from: store.blobs) { try archive.append($0) }
            }
        }
        if let index = stage.index {
            try add(Layout.layoutVersion, ImageDocuments.layoutVersion)
            let list = ManifestIndex(mediaType: .ociIndex, manifests: [index.descriptor])
            try add(Layout.layoutIndex, list.encoded().bytes)
            for document in [index] + stage.images.map(\.document) {
                try add(Layout.path(of: document.digest), document.bytes)
            }
            try addBlobs { Layout.path(of: $0.digest) }
        } else if let image = stage.images.first {
            func name(_ blob: Descriptor) -> String {
                blob == image.manifest.config ? blob.digest.description : blob.digest.hex + Layout.suffix
            }
            try addBlobs(named: name)
            let entry = CanonicalJSON.object([
                "Config": .text(name(image.manifest.config)), "RepoTags": .texts([]),
                "Layers": .texts(image.manifest.layers.map(name)),
            ])
            try add(Layout.dockerList, CanonicalJSON.array([entry]).bytes)
            try add(Layout.manifest, image.document.bytes)
        }
        try archive.close()
        _ = try stream.finish()
        return file
    }
}
