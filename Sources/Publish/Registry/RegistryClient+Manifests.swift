// Manifests: get, ask for the digest, put, delete. Bytes are believed by their digest, never by a header.
package import Digests
import HTTPTypes
package import Images
import Logging

/// A manifest's name in a repository.
package enum ManifestTarget: Hashable, Sendable, CustomStringConvertible {
    case tag(String)
    case digest(BlobDigest)

    package init(_ reference: ImageReference) {
        self = reference.digest.map(ManifestTarget.digest) ?? .tag(reference.tag ?? "latest")
    }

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

extension RegistryClient {
    /// The manifest `target` of `repository`, at most `Manifest.bytesMax` bytes; asked by digest, it has that digest.
    package func manifest(
        _ target: ManifestTarget, of repository: RepositoryName, accepting types: [MediaType] = MediaType.manifests
    ) async throws -> FetchedManifest {
        let asked = Asked(what: "get the manifest \(target) of \(repository)", host: repository.registry)
        try check(target, asked)
        return try await reading(repository, asked) { endpoint in
            let (answer, bytes) = try await performWhole(
                request(.get, target, repository, endpoint, types), endpoint, Scope(repository.path, .pull), asked,
                bytesMax: Manifest.bytesMax)
            let digest = BlobDigest(of: bytes)
            if case .digest(let wanted) = target, wanted != digest {
                throw RegistryError(
                    .broken, Asked(what: asked.what, host: endpoint.name), status: answer.status,
                    reason: "the bytes that came have the digest \(digest)")
            }
            return FetchedManifest(bytes: bytes, mediaType: Self.mediaType(answer), digest: digest)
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
        let endpoint = try await endpoint(repository.registry, asked)
        let answer = try await perform(
            request(.head, target, repository, endpoint, MediaType.manifests), endpoint,
            Scope(repository.path, .pull), asked)
        await exchange.discard(answer)
        guard let digest = answer.header("Docker-Content-Digest").flatMap({ BlobDigest($0) }) else {
            return try await manifest(target, of: repository).digest
        }
        if case .digest(let wanted) = target, wanted != digest {
            throw RegistryError(
                .broken, asked, status: answer.status, reason: "the registry reports its digest as \(digest)")
        }
        return digest
    }

    /// Stores `document` under `target` and gives its digest. A tag that exists is moved.
    @discardableResult
    package func putManifest(
        _ document: EncodedDocument, at target: ManifestTarget, of repository: RepositoryName
    ) async throws -> BlobDigest {
        let asked = Asked(what: "put the manifest \(target) into \(repository)", host: repository.registry)
        try check(target, asked)
        if case .digest(let wanted) = target, wanted != document.digest {
            throw RegistryError(.unusable, asked, reason: "the content has the digest \(document.digest)")
        }
        let endpoint = try await endpoint(repository.registry, asked)
        var request = Request(.put, endpoint.api("\(repository.path)/manifests/\(target)"))
        request.headers[.contentType] = document.mediaType.name
        request.body = .bytes(document.bytes)
        let answer = try await perform(request, endpoint, Scope(repository.path, .push), asked)
        await exchange.discard(answer)
        if let claimed = answer.header("Docker-Content-Digest"), claimed != document.digest.description {
            throw RegistryError(
                .broken, asked, status: answer.status,
                reason: "the registry stored it under a different digest (\(PrintableText.escaped(claimed)))")
        }
        return document.digest
    }

    /// The same for a manifest whose blobs were pushed before. A registry may not know one of them all the same, as while
    /// another client pushes it, too: `push` then sends those again, without asking, and the manifest is put once more.
    @discardableResult
    package func putManifest(
        _ document: EncodedDocument, at target: ManifestTarget, of repository: RepositoryName,
        pushingAgain push: (Descriptor) async throws -> Void
    ) async throws -> BlobDigest {
        do {
            return try await putManifest(document, at: target, of: repository)
        } catch let error as RegistryError where error.isForUnknownBlob {
            configuration.logger.info("pushing the blobs of a manifest again", metadata: ["reason": "\(error)"])
            for blob in Self.blobs(of: document, named: error.unknownBlobs) { try await push(blob) }
            return try await putManifest(document, at: target, of: repository)
        }
    }

    /// All of them where none of `names` is among them.
    private static func blobs(of document: EncodedDocument, named names: [BlobDigest]) -> [Descriptor] {
        guard case .image(let manifest)? = try? ManifestDocument(document.bytes, contentType: document.mediaType) else {
            return []
        }
        let all = [manifest.config] + manifest.layers
        let named = all.filter { names.contains($0.digest) }
        return named.isEmpty ? all : named
    }

    /// Deletes by digest, and so every tag of it. Registries may refuse: Docker's does unless it is configured.
    package func deleteManifest(_ digest: BlobDigest, of repository: RepositoryName) async throws {
        let asked = Asked(what: "delete the manifest \(digest) of \(repository)", host: repository.registry)
        let endpoint = try await endpoint(repository.registry, asked)
        let request = Request(.delete, endpoint.api("\(repository.path)/manifests/\(digest)"))
        await exchange.discard(
            try await perform(request, endpoint, Scope(repository.path, .delete), asked))
    }

    /// A tag goes into the request's path: nothing but a tag may stand there.
    private func check(_ target: ManifestTarget, _ asked: Asked) throws {
        guard case .tag(let tag) = target, !ImageReference.isTag(tag) else { return }
        throw RegistryError(.unusable, asked, reason: "\(PrintableText.quoted(tag)) isn't a tag")
    }

    private func request(
        _ method: HTTPRequest.Method, _ target: ManifestTarget, _ repository: RepositoryName, _ endpoint: Endpoint,
        _ types: [MediaType]
    ) -> Request {
        var request = Request(method, endpoint.api("\(repository.path)/manifests/\(target)"))
        for type in types { request.headers.append(HTTPField(name: .accept, value: type.name)) }
        return request
    }
}
