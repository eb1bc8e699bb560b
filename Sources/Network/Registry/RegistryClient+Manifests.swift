// Manifests: get, ask for the digest, delete. Bytes are believed by their digest, never by a header.
package import Digests
import HTTPClient
import HTTPTypes
package import Images

/// A manifest's name in a repository.
package enum ManifestTarget: Hashable, Sendable, CustomStringConvertible {
    case tag(String)
    case digest(BlobDigest)

    package init(_ reference: ImageReference) {
        self = reference.digest.map(ManifestTarget.digest) ?? .tag(reference.tag ?? "latest")
    }

    var isTag: Bool { if case .tag = self { true } else { false } }

    package var description: String {
        switch self {
        case .tag(let tag): tag
        case .digest(let digest): digest.description
        }
    }
}

/// A manifest or index as the registry gave it: not decoded, but its digest is that of the bytes.
package struct FetchedManifest: Hashable, Sendable {
    package let bytes: [UInt8]
    /// What the registry says it is; nil when it names no type of manifests.
    package let mediaType: MediaType?
    package let digest: BlobDigest

    /// Decodes it with all checks.
    package func decoded() throws(ImageError) -> ManifestDocument {
        try ManifestDocument(bytes, contentType: mediaType)
    }
}

/// The path below a repository at which a tag is deleted.
package enum TagDeletionRoute: String, Sendable {
    case standard = "manifests"
    /// GitLab had this before it had the standard one.
    case olderGitLab = "tags/reference"
}

extension RegistryClient {
    /// The manifest `target` of `repository`, at most `Manifest.bytesMax` bytes; asked by digest, it has that digest.
    package func manifest(
        _ target: ManifestTarget, of repository: RepositoryName, accepting types: [MediaType] = MediaType.manifests
    ) async throws -> FetchedManifest {
        let asked = Asked(what: "get the manifest \(target) of \(repository)", host: repository.registry)
        try check(target, asked)
        return try await checkingDenial(of: target, in: repository, asked) {
            try await reading(repository, byTag: target.isTag, asked) {
                try await manifest(target, of: repository, at: $0, types, asked)
            }
        }
    }

    private func manifest(
        _ target: ManifestTarget, of repository: RepositoryName, at endpoint: Endpoint, _ types: [MediaType],
        _ asked: Asked
    ) async throws -> FetchedManifest {
        let (answer, bytes) = try await afterScan(endpoint) {
            try await performWhole(
                request(.get, target, repository, endpoint, types), endpoint,
                Scope(endpoint.path(of: repository), .pull),
                asked, bytesMax: Manifest.bytesMax)
        }
        let digest = BlobDigest(of: bytes)
        if case .digest(let wanted) = target, wanted != digest {
            throw RegistryError(
                .broken, Asked(what: asked.what, host: endpoint.name), status: answer.status,
                reason: "the bytes that came have the digest \(digest)")
        }
        // The address of a closed mirror may serve a web page under any path.
        guard !endpoint.isMirror || bytes.first(where: { $0 > 0x20 }) == UInt8(ascii: "{") else {
            throw RegistryError(.unusable, asked, status: answer.status, reason: "the response isn't a manifest")
        }
        return FetchedManifest(bytes: bytes, mediaType: Self.mediaType(answer), digest: digest)
    }

    /// Harbor answers 412 for a manifest until it has scanned it, and for good if it found too much.
    private func afterScan<Value>(_ endpoint: Endpoint, _ get: () async throws -> Value) async throws -> Value {
        let bounds = configuration.patience(with: endpoint).bounds
        let limit = min(bounds.scanWaitMax, bounds.retryWaitMax)
        let value: Value? = try await configuration.polling(upTo: limit) {
            do {
                return try await get()
            } catch let error as RegistryError where error.status == 412 && limit > .zero {
                if manifestNotes.noteScan(at: endpoint.name) {
                    configuration.warn(
                        "waiting up to \(limit.components.seconds) s for \(endpoint.name) to scan an image: \(error)")
                }
                return nil
            }
        }
        if let value { return value }
        do {
            return try await get()
        } catch var error as RegistryError where error.status == 412 {
            error.advice = "Waited \(limit.components.seconds) s for a scan; check the registry's pull policy."
            throw error
        }
    }

    /// Nil also for `application/json`, `text/plain` and the like, as plain stores of files say.
    private static func mediaType(_ answer: Answer) -> MediaType? {
        let type = answer.header("Content-Type").flatMap { MediaType($0) }
        return type.flatMap { $0.isManifest || $0.isIndex ? $0 : nil }
    }

    /// The digest that the registry claims for `target`, without the bytes: good for comparing, not for trusting.
    /// Where it claims none, the manifest is fetched and its digest computed.
    package func manifestDigest(_ target: ManifestTarget, of repository: RepositoryName) async throws -> BlobDigest {
        let asked = Asked(what: "check for the manifest \(target) of \(repository)", host: repository.registry)
        try check(target, asked)
        let endpoint = try await endpoint(of: repository, asked)
        let answer = try await checkingDenial(of: target, in: repository, asked) {
            try await perform(
                request(.head, target, repository, endpoint, MediaType.manifests), endpoint,
                Scope(repository.path, .pull), asked, accepting: [412])
        }
        await exchange.discard(answer)
        // Only the answer to a GET has the reason for a 412.
        guard answer.status != 412, let digest = answer.header("Docker-Content-Digest").flatMap({ BlobDigest($0) })
        else {
            return try await manifest(target, of: repository).digest
        }
        if case .digest(let wanted) = target, wanted != digest {
            throw RegistryError(
                .broken, asked, status: answer.status, reason: "the registry reports its digest as \(digest)")
        }
        return digest
    }

    /// Deletes by digest, and so every tag of it. Registries may refuse: Docker's does unless it is configured.
    package func deleteManifest(_ digest: BlobDigest, of repository: RepositoryName) async throws {
        let asked = Asked(what: "delete the manifest \(digest) of \(repository)", host: repository.registry)
        let endpoint = try await endpoint(of: repository, asked)
        let request = Request(.delete, endpoint.api("\(repository.path)/manifests/\(digest)"))
        await exchange.discard(try await perform(request, endpoint, Scope(repository.path, .delete), asked))
    }

    /// Deletes the tag alone, which the distribution specification leaves optional. Does nothing unless the tag is at
    /// `digest`. Each attempt checks that: the tag may move during the wait for a retry.
    package func deleteTag(
        _ tag: String, at digest: BlobDigest, of repository: RepositoryName, route: TagDeletionRoute = .standard
    ) async throws {
        let asked = Asked(what: "delete the tag \(tag) of \(repository)", host: repository.registry)
        try check(.tag(tag), asked)
        let endpoint = try await endpoint(of: repository, asked)
        let request = Request(.delete, endpoint.api("\(repository.path)/\(route.rawValue)/\(tag)"))
        try await repeating(endpoint, asked) { () async throws -> Attempt<Void> in
            do {
                guard try await manifestDigest(.tag(tag), of: repository) == digest else { return .done(()) }
            } catch let error as RegistryError where error.isNotFound { return .done(()) }
            let answer = try await authorized(request, endpoint, Scope(repository.path, .delete), asked)
            guard (200..<300).contains(answer.status) else {
                return .refused(try await refusal(answer, asked), .init(status: answer.status, answer.headers))
            }
            await exchange.discard(answer)
            return .done(())
        }
    }

    /// A tag goes into the request's path: nothing but a tag may stand there.
    func check(_ target: ManifestTarget, _ asked: Asked) throws {
        guard case .tag(let tag) = target, !ImageReference.isTag(tag) else { return }
        throw RegistryError(.unusable, asked, reason: "\(PrintableText.quoted(tag)) isn't a tag")
    }

    private func request(
        _ method: HTTPRequest.Method, _ target: ManifestTarget, _ repository: RepositoryName, _ endpoint: Endpoint,
        _ types: [MediaType]
    ) -> Request {
        var request = Request(method, endpoint.api("manifests/\(target)", of: repository))
        for type in types { request.headers.append(HTTPField(name: .accept, value: type.name)) }
        return request
    }
}
