// The members of manifests and configs that name other images, which builds do not read.
import Digests
import FoundationEssentials

/// Reads any kind of manifest: artifacts and schema 1 too, which `ManifestDocument` refuses.
struct ManifestLinks {
    /// Nil unless it is an index.
    let entries: [BlobDigest]?
    let subject: BlobDigest?

    private struct Written: Decodable {
        struct Descriptor: Decodable { let digest: String }

        let schemaVersion: Int?
        let mediaType: String?
        let manifests: [Descriptor]?
        let subject: Descriptor?
    }

    /// Nil if the bytes are no manifest, or an entry has a digest that cannot be compared.
    init?(_ bytes: [UInt8]) {
        guard let written = try? JSONDecoder().decode(Written.self, from: Data(bytes)),
            written.schemaVersion != nil || written.mediaType != nil
        else { return nil }
        entries = written.manifests?.compactMap { BlobDigest($0.digest) }
        subject = written.subject.flatMap { BlobDigest($0.digest) }
        guard entries?.count == written.manifests?.count else { return nil }
    }
}

enum ConfigLinks {
    private struct Written: Decodable {
        struct Container: Decodable {
            let image: String?

            enum CodingKeys: String, CodingKey { case image = "Image" }
        }

        let config: Container?
    }

    /// Docker's `commit` writes the parent's image ID to `config.Image`. Stages of older werf releases have no other link.
    static func parent(_ bytes: [UInt8]) -> BlobDigest? {
        (try? JSONDecoder().decode(Written.self, from: Data(bytes)))?.config?.image.flatMap { BlobDigest($0) }
    }
}
