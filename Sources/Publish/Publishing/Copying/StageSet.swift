// The stages that `weft stages copy` has found in its source.
import Digests
import Images
import SystemPackage

/// The set holds the manifests byte for byte. Blobs are fetched when a destination lacks them.
package struct StageSet: Sendable {
    struct Image: Sendable {
        let document: EncodedDocument
        let manifest: Manifest

        var blobs: [Descriptor] { [manifest.config] + manifest.layers }
    }

    struct Stage: Sendable {
        let tag: String
        /// Nil for a stage of one platform, which has one image.
        let index: EncodedDocument?
        let images: [Image]
    }

    enum Origin: Sendable {
        case registry(RepositoryName)
        /// The archive's blobs are in the store.
        case archive(FilePath, blobs: Set<BlobDigest>)
    }

    /// They are sorted by timestamp, so a parent comes before its child unless that is an anchor. Indexes come last.
    let stages: [Stage]
    let origin: Origin

    init(_ stages: [Stage], from origin: Origin) {
        func rank(_ stage: Stage) -> (Int64, String) { (StageID(tag: stage.tag)?.timestamp ?? .max, stage.tag) }
        self.stages = stages.sorted { rank($0) < rank($1) }
        self.origin = origin
    }

    package var count: Int { stages.count }
}

extension StageSet.Image {
    init(_ bytes: [UInt8], contentType: MediaType?) throws {
        guard case .image(let manifest) = try ManifestDocument(bytes, contentType: contentType) else {
            throw UnusableStage(description: "it has an index in the place of an image")
        }
        self.init(document: EncodedDocument(bytes: bytes, mediaType: manifest.mediaType), manifest: manifest)
    }
}
