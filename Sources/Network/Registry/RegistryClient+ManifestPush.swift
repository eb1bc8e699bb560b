// Puts manifests: under tags that may be immutable, and in the form that the registry takes.
package import Digests
import HTTPClient
import HTTPTypes
package import Images
import Logging
import Tasks

extension RegistryClient {
    /// Stores `document` under `target` and gives its digest. A tag that exists is moved. If the registry rejects that, a tag
    /// that points to `document` already is a success; for another manifest the error has `existingManifest`.
    ///
    /// "Unknown blob" is retried with back-off. While any client pushes a blob or a manifest, docker-registry 2 rewrites
    /// the repository's link to it in place, and rejects every manifest or index that names it.
    @discardableResult
    package func putManifest(
        _ document: EncodedDocument, at target: ManifestTarget, of repository: RepositoryName
    ) async throws -> BlobDigest {
        try await configuration.repeating("a manifest names an unknown blob", .putting(target, into: repository)) {
            do {
                return .done(try await putOnce(document, at: target, of: repository))
            } catch let error as RegistryError where error.isForUnknownBlob { return .refused(error, .failed) }
        }
    }

    private func putOnce(
        _ document: EncodedDocument, at target: ManifestTarget, of repository: RepositoryName
    ) async throws -> BlobDigest {
        do {
            try await send(document, to: target, of: repository)
        } catch var error as RegistryError {
            guard let existing = try await existingManifest(at: target, of: repository, after: error) else {
                throw error
            }
            guard existing != document.digest else { return existing }
            if !error.isForbidden { error.kind = .refused }
            error.existingManifest = existing
            error.reason = "the tag points to \(existing) and can't be moved to \(document.digest): \(error.reason)"
            error.advice = "Use another tag, or allow overwriting this one in the registry."
            throw error
        }
        return document.digest
    }

    private func send(_ document: EncodedDocument, to target: ManifestTarget, of repository: RepositoryName)
        async throws
    {
        let asked = Asked.putting(target, into: repository)
        try check(target, asked)
        if case .digest(let wanted) = target, wanted != document.digest {
            throw RegistryError(.unusable, asked, reason: "the content has the digest \(document.digest)")
        }
        let endpoint = try await endpoint(of: repository, asked)
        var request = Request(.put, endpoint.api("\(repository.path)/manifests/\(target)"))
        request.headers[.contentType] = document.mediaType.name
        request.body = .bytes(document.bytes)
        let answer = try await perform(request, endpoint, Scope(repository.path, .push), asked, accepting: [415])
        if document.mediaType == .dockerManifest {
            manifestNotes.note(repository, acceptsDockerForm: answer.status != 415)
        }
        guard answer.status != 415 else { throw try await refusal(answer, asked) }
        await exchange.discard(answer)
        if let claimed = answer.header("Docker-Content-Digest"), claimed != document.digest.description {
            throw RegistryError(
                .broken, asked, status: answer.status,
                reason: "the registry stored it under a different digest (\(PrintableText.escaped(claimed)))")
        }
    }

    /// Registries share no code for an immutable tag, so the tag is read. Returns nil if it can't be read.
    private func existingManifest(
        at target: ManifestTarget, of repository: RepositoryName, after error: RegistryError
    ) async throws -> BlobDigest? {
        guard case .tag = target, error.mayBeForImmutableTag else { return nil }
        let reason = error.reason.lowercased()
        let isSaidToExist = reason.contains("immutab") || reason.contains("already exists")
        let limit = min(configuration.bounds.tagLagMax, configuration.bounds.retryWaitMax)
        do {
            return try await configuration.polling(upTo: isSaidToExist ? limit : .zero) {
                do {
                    return try await manifestDigest(target, of: repository)
                } catch let error as RegistryError where error.isNotFound { return nil }
            }
        } catch is RegistryError { return nil }
    }

    /// Puts a manifest whose blobs the caller can push again. After the first "unknown blob", `push` sends those blobs
    /// without a `HEAD` request, since the registry may have deleted them.
    @discardableResult
    package func putManifest(
        _ document: EncodedDocument, at target: ManifestTarget, of repository: RepositoryName,
        pushingAgain push: (Descriptor) async throws -> Void
    ) async throws -> BlobDigest {
        do {
            return try await putOnce(document, at: target, of: repository)
        } catch let error as RegistryError where error.isForUnknownBlob {
            configuration.logger.info("pushing the blobs of a manifest again", metadata: ["reason": "\(error)"])
            for blob in error.unknownBlobs(of: document) { try await push(blob) }
            return try await putManifest(document, at: target, of: repository)
        }
    }

    // MARK: Docker's and OCI's form

    /// Puts an image's manifest, in OCI's form if the registry rejects Docker's with 415, as zot does. Gives what was stored:
    /// the other form has another digest. `push` is as for `putManifest`.
    ///
    /// - Parameter target: nil for the digest of what is stored.
    @discardableResult
    package func putImage(
        _ document: EncodedDocument, at target: ManifestTarget?, of repository: RepositoryName,
        pushingAgain push: (Descriptor) async throws -> Void = { _ in }
    ) async throws -> EncodedDocument {
        let first = knownForm(of: document, in: repository)
        do {
            try await putManifest(first, at: target ?? .digest(first.digest), of: repository, pushingAgain: push)
            return first
        } catch let error as RegistryError where error.isForMediaType {
            let second = knownForm(of: document, in: repository)
            guard second != first else { throw error }
            try await putManifest(second, at: target ?? .digest(second.digest), of: repository, pushingAgain: push)
            return second
        }
    }

    /// Puts an index whose manifests the repository has, in OCI's form if the registry rejects Docker's with 415.
    @discardableResult
    package func putIndex(
        _ index: ManifestIndex, at target: ManifestTarget, of repository: RepositoryName
    ) async throws -> BlobDigest {
        do {
            return try await putManifest(index.encoded(), at: target, of: repository)
        } catch let error as RegistryError where error.isForMediaType && index.mediaType != .ociIndex {
            return try await putManifest(index.inOCIForm.encoded(), at: target, of: repository)
        }
    }

    /// The form in which `repository` takes an image whose blobs it has, for a caller that must know the bytes before it makes
    /// a tag. Until a manifest in Docker's form was put there, this one is put by its digest to find out.
    package func acceptedForm(
        of document: EncodedDocument, in repository: RepositoryName
    ) async throws -> EncodedDocument {
        guard document.mediaType == .dockerManifest, manifestNotes.acceptsDockerForm(repository) == nil else {
            return knownForm(of: document, in: repository)
        }
        try await manifestNotes.probes.run(repository) {
            guard manifestNotes.acceptsDockerForm(repository) == nil else { return }
            do {
                try await send(document, to: .digest(document.digest), of: repository)
            } catch let error as RegistryError where !error.isOutage {
                // Any cause but the form comes up again at the tag, where it is handled.
                configuration.logger.info("a manifest was rejected by digest", metadata: ["reason": "\(error)"])
            }
        }
        return knownForm(of: document, in: repository)
    }

    private func knownForm(of document: EncodedDocument, in repository: RepositoryName) -> EncodedDocument {
        guard document.mediaType == .dockerManifest, manifestNotes.acceptsDockerForm(repository) == false,
            case .image(let image)? = try? ManifestDocument(document.bytes, contentType: document.mediaType)
        else { return document }
        return ImageForm.oci.manifest(config: image.config, layers: image.layers).encoded()
    }
}

extension Asked {
    fileprivate static func putting(_ target: ManifestTarget, into repository: RepositoryName) -> Asked {
        Asked(what: "put the manifest \(target) into \(repository)", host: repository.registry)
    }
}

extension RegistryError {
    /// For a tag that may not be moved, ECR and Nexus answer 400, Artifactory 403, ACR 405 and Harbor 412.
    fileprivate var mayBeForImmutableTag: Bool { [400, 403, 405, 409, 412].contains(status ?? 0) && !isForUnknownBlob }

    /// The blobs of `document` that this error names, or all its blobs if the error names none of them.
    fileprivate func unknownBlobs(of document: EncodedDocument) -> [Descriptor] {
        guard case .image(let manifest)? = try? ManifestDocument(document.bytes, contentType: document.mediaType) else {
            return []
        }
        let all = [manifest.config] + manifest.layers
        let named = all.filter { unknownBlobs.contains($0.digest) }
        return named.isEmpty ? all : named
    }
}
