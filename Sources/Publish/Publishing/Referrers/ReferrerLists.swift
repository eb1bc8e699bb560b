// Reads and extends the lists of referrers in one repository.
import Digests
import FoundationEssentials
import Images
import Registry
import Synchronization
import Tasks

/// Referrers are listed by the referrers API, or in the indexes at fallback tags. Whether the registry has the API is
/// asked only once.
final class ReferrerLists: Sendable {
    /// This is the index at a fallback tag (distribution-spec, "Referrers Tag Schema").
    private struct FallbackIndex: Codable {
        var schemaVersion = 2
        var mediaType: String? = MediaType.ociIndex.name
        var manifests: [Referrer]?
        var annotations: [String: String]?
    }

    let client: RegistryClient
    let repository: RepositoryName
    private let hasAPI = Mutex<Bool?>(nil)
    private let probes = SingleFlight<Int>()

    init(_ images: RegistryImages) {
        client = images.client
        repository = images.repository
    }

    /// Nil without the API, which only the first call asks about.
    func listed(_ subject: BlobDigest) async throws -> [Referrer]? {
        let first: [Referrer]? = try await probes.run(0) {
            guard hasAPI.withLock({ $0 == nil }) else { return nil }
            let found = try await request(subject)
            hasAPI.withLock { $0 = found != nil }
            return found
        }
        guard first == nil, hasAPI.withLock({ $0 == true }) else { return first }
        return try await request(subject) ?? []
    }

    /// A 500 comes from a registry that runs, and may be its answer to this route for good. That is no outage.
    private func request(_ subject: BlobDigest) async throws -> [Referrer]? {
        do {
            return try await client.referrersByAPI(of: subject, in: repository)
        } catch let error as RegistryError where error.status == 500 { throw PublishingError("\(error)") }
    }

    func tagged(_ subject: BlobDigest) async throws -> [Referrer] { try await index(of: subject).manifests ?? [] }

    /// Registries have no compare-and-set, so the index is read right before it is written.
    func addToTag(_ referrers: [Referrer], of subject: BlobDigest) async throws {
        var index = try await index(of: subject)
        let held = index.manifests ?? []
        var digests = Set(held.map(\.digest))
        let added = referrers.filter { digests.insert($0.digest).inserted }
        guard !added.isEmpty else { return }
        index.manifests = held + added
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        let document = EncodedDocument(bytes: Array(try encoder.encode(index)), mediaType: .ociIndex)
        try await client.putManifest(document, at: .tag(Referrer.tag(of: subject)), of: repository)
    }

    /// Nil when the tag is missing.
    func manifest(at tag: String) async throws -> FetchedManifest? {
        do {
            return try await client.manifest(.tag(tag), of: repository)
        } catch let error as RegistryError where error.isNotFound { return nil }
    }

    /// Throws for anything else at the tag, which must not be overwritten.
    private func index(of subject: BlobDigest) async throws -> FallbackIndex {
        let tag = Referrer.tag(of: subject)
        guard let held = try await manifest(at: tag) else { return FallbackIndex() }
        guard let index = try? JSONDecoder().decode(FallbackIndex.self, from: Data(held.bytes)),
            (held.mediaType?.name ?? index.mediaType) == MediaType.ociIndex.name
        else { throw PublishingError("\(repository):\(tag) is not an OCI index: delete that tag") }
        return index
    }
}
