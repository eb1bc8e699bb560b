// Writes images into one tar, as `docker load` reads them.
import BlobStore
import Digests
package import Images
import Layers
package import SystemPackage

/// The archive has each config and layer once, and a manifest.json that joins them. It replaces its file only when it
/// is complete.
package struct DockerArchive: Sendable {
    /// An image and its name in the archive.
    package struct Entry: Sendable {
        package let image: ExportedImage
        package let name: ImageReference

        package init(image: ExportedImage, name: ImageReference) {
            self.image = image
            self.name = name
        }
    }

    private let export: ImageExport

    package init(_ export: ImageExport) { self.export = export }

    /// Writes `entries` to `path`, which is replaced only when all is written.
    package func write(_ entries: [Entry], to path: FilePath) async throws {
        let output = try OutputFile(path)
        let archive = try unsafe FileArchive { try unsafe output.append($0) }
        var written: Set<String> = []
        var listed: [String] = []
        for entry in entries {
            let config = entry.image.config.encoded(as: .dockerConfig)
            if written.insert(Self.name(config)).inserted {
                try archive.begin(Self.name(config), size: Int64(config.bytes.count))
                try archive.append(config.bytes)
            }
            let layers = try await export.documents(of: .image(entry.image), style: .standard).layers
            for (blob, layer) in layers where written.insert(Self.name(blob)).inserted {
                try await export.blobs.fetchVerified(layer)
                try archive.begin(Self.name(blob), size: blob.size)
                try PackedBlob.copy(blob, from: export.store.blobs) { try archive.append($0) }
            }
            listed.append(Self.listing(of: entry.name, config: config, layers: layers.map(\.blob)))
        }
        let index = Array(("[" + listed.joined(separator: ",") + "]\n").utf8)
        try archive.begin("manifest.json", size: Int64(index.count))
        try archive.append(index)
        try archive.close()
        try output.finish()
    }

    /// Digests and references have no character that JSON would escape.
    private static func listing(of image: ImageReference, config: EncodedDocument, layers: [Descriptor]) -> String {
        let layers = layers.map { "\"" + name($0) + "\"" }.joined(separator: ",")
        return "{\"Config\":\"\(name(config))\",\"RepoTags\":[\"\(familiar(image))\"],\"Layers\":[\(layers)]}"
    }

    /// Docker Hub's names in their short form, as Docker itself writes them.
    package static func familiar(_ reference: ImageReference) -> String {
        let name = reference.repository
        let tag = reference.tag ?? "latest"
        guard name.registry == RepositoryName.dockerHub else { return "\(name):\(tag)" }
        let official = "library/"
        return (name.path.hasPrefix(official) ? String(name.path.dropFirst(official.count)) : name.path) + ":" + tag
    }

    private static func name(_ config: EncodedDocument) -> String { config.digest.hex + ".json" }

    /// Readers unpack layers by their first bytes; the name is for people.
    private static func name(_ layer: Descriptor) -> String {
        let suffix =
            switch layer.mediaType.compression {
            case .gzip: ".tar.gz"
            case .zstd: ".tar.zst"
            case .uncompressed, nil: ".tar"
            }
        return layer.digest.hex + suffix
    }
}
