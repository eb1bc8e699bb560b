// Reads a service tag with its content, and writes it to another repo (MetaRepo.md#moving-the-service-tags).
package import Digests
import Images
import Registry
import Stages

/// A record is a marker as a repo has it. Nothing reserves the names of service tags, so a tag that holds a stage or any
/// other real image is no record.
package struct ServiceRecord: Sendable {
    fileprivate let document: EncodedDocument
    fileprivate let manifest: Manifest
    package let labels: [String: String]
    /// Unix nanoseconds; 0 where the config has no time.
    package let created: Int64

    /// A marker's layer is an empty tar.
    fileprivate static let layerBytesMax: Int64 = 4 << 10

    package var digest: BlobDigest { document.digest }
}

extension MarkerImages {
    package enum TagContent: Sendable {
        case nothing
        case record(ServiceRecord)
        case image
    }

    package func content(of tag: String) async throws -> TagContent {
        let fetched: FetchedManifest
        do {
            fetched = try await client.manifest(.tag(tag), of: repository)
        } catch let error as RegistryError where error.isNotFound { return .nothing }
        guard case .image(let manifest) = try fetched.decoded(), manifest.config.mediaType.isConfig,
            manifest.config.size <= Int64(ImageConfig.bytesMax), manifest.layers.count <= 1,
            manifest.layers.allSatisfy({ $0.size <= ServiceRecord.layerBytesMax })
        else { return .image }
        let config = try ImageConfig(try await client.document(manifest.config, of: repository))
        guard config.config.labels[StageLabel.contentDigestName] == nil else { return .image }
        return .record(
            ServiceRecord(
                document: EncodedDocument(bytes: fetched.bytes, mediaType: manifest.mediaType), manifest: manifest,
                labels: config.config.labels, created: Timestamp.nanoseconds(config.created) ?? 0))
    }

    /// Keeps the record's config, and so its time.
    package func put(_ record: ServiceRecord, at tag: String, from source: MarkerImages) async throws {
        func copy(_ blob: Descriptor, asksFirst: Bool) async throws {
            let bytes = try await source.client.document(blob, of: source.repository)
            let document = EncodedDocument(bytes: bytes, mediaType: blob.mediaType)
            try await client.push(document, to: repository, asksFirst: asksFirst)
        }
        for blob in [record.manifest.config] + record.manifest.layers { try await copy(blob, asksFirst: true) }
        try await client.putImage(record.document, at: .tag(tag), of: repository) {
            try await copy($0, asksFirst: false)
        }
    }
}
