// A registry's repository and this node's store, as those see them who agree on a stage.
import BlobStore
import Digests
import Fetching
import Images
import Ledgers
import Locks
import Registry
import Solver
import Synchronization
import Tasks

extension RegistryRepo: StageTags {
    func listed() async throws -> TagListing { try await list().listing }

    func list() async throws -> (names: [String], listing: TagListing) {
        try await listings.value {
            let names = try await withoutMarkedStages(try await lister.all())
            let listing = TagListing(names, now: now())
            await seen.set(listing)
            return (names, listing)
        }
    }

    func listed(startingWith prefix: String) async throws -> [String]? { try await lister.tags(startingWith: prefix) }

    func lastListed() async -> TagListing? { await seen.listing }

    /// Builds publish to it that hold locks at a synchronization server.
    func hasStrangers(_ listing: TagListing) -> Bool {
        !isLockNamed && Self.hasLockClients(listing.others)
    }

    static func hasLockClients(_ tags: some Sequence<String>) -> Bool {
        tags.contains { $0.utf8.starts(with: ClientID.prefix.utf8) }
    }

    func tagged(_ id: StageID) async throws -> BlobDigest? {
        try await client.digest(at: id.description, of: repository)
    }

    func acceptedForm(of manifest: EncodedDocument) async throws -> EncodedDocument {
        let accepted = try await client.acceptedForm(of: manifest, in: repository)
        guard accepted != manifest else { return manifest }
        try StoredImage.write([accepted], to: store)
        try store.blobs.sync([accepted.digest])
        return accepted
    }

    func put(_ manifest: EncodedDocument, at id: StageID) async throws {
        do {
            try await client.putManifest(manifest, at: .tag(id.description), of: repository) { blob in
                // One that the registry mounted, or had, may be nowhere else.
                guard try await bring(blob, of: manifest.digest) else { return }
                try await pusher(for: id.description).send(blob, asksFirst: false)
            }
        } catch let error as RegistryError where error.existingManifest != nil { throw TagTaken() }
    }

    /// Once in a build, however many stages ask for it.
    func putMarker(_ tag: String) async throws {
        try await markerWrites.run(tag) {
            guard !writtenMarkers.withLock({ $0.contains(tag) }) else { return }
            try await markers.put(tag, labels: [:])
            writtenMarkers.withLock { _ = $0.insert(tag) }
        }
    }

    func summary(_ id: StageID) async throws -> StageSummary {
        do {
            return try await images.summary(id)
        } catch let error as RegistryError where error.isNotFound || error.isBroken {
            throw UnusableStage(description: "\(error)", isEmpty: error.isNotFound)
        } catch let error as ImageError {
            throw UnusableStage(description: error.description)
        }
    }

    func image(of id: StageID) async throws -> Publication.Image {
        let stored = try await images.stored(id)
        return Publication.Image(
            manifestBytes: try store.blobs.read(stored.manifestDigest, atMost: Manifest.bytesMax),
            config: stored.configDigest, diffIDs: stored.config.diffIDs)
    }

    func remember(_ id: StageID, _ digest: BlobDigest) throws -> StageSummary {
        try images.remember(id, digest).summary
    }

    func completed(_ publication: Publication) async throws -> EncodedDocument? {
        guard let (manifest, bytes) = try manifest(of: publication) else { return nil }
        // Who has the config made the image, and has its highest layer.
        let places = [publication.image.diffIDs.last ?? manifest.config.digest] + publication.image.diffIDs
        for (blob, place) in zip([manifest.config] + manifest.layers, places) {
            if try await client.blobExists(blob.digest, of: repository) { continue }
            guard try await fetcher.recover(blob, near: place, report: report) else { return nil }
            try await pusher(for: publication.id.description).send(blob)
        }
        return EncodedDocument(bytes: bytes, mediaType: manifest.mediaType)
    }

    /// Makes sure that a blob of an image is here; false when nobody gives it.
    private func bring(_ blob: Descriptor, of manifest: BlobDigest) async throws -> Bool {
        if try store.blobs.verifiedSize(blob.digest) != nil { return true }
        guard let image = try? StoredImage.read(manifest, from: store.blobs),
            let place = image.manifest.layers.firstIndex(where: { $0.digest == blob.digest })
        else { return false }
        return try await fetcher.recover(blob, near: image.config.diffIDs[place], report: report)
    }

    /// The record has it, or this node's store. Its bytes stay what they are: another program may have written them.
    private func manifest(of publication: Publication) throws -> (Manifest, bytes: [UInt8])? {
        let bytes: [UInt8]
        if !publication.image.manifestBytes.isEmpty {
            bytes = publication.image.manifestBytes
        } else if store.blobs.contains(publication.manifest) {
            bytes = try store.blobs.read(publication.manifest, atMost: Manifest.bytesMax)
        } else {
            return nil
        }
        guard BlobDigest(of: bytes) == publication.manifest,
            case .image(let manifest)? = try? ManifestDocument(bytes, contentType: nil)
        else { return nil }
        return (manifest, bytes)
    }

    func clockOffsets() async throws -> [String: Int64] {
        var offsets = nodesClockOffsets()
        offsets[repository.registry] = try await client.clockReading(of: repository)?.certainOffset
        return offsets
    }
}

extension RegistryRepo {
    /// Whether a repo with these tags is published to by a mesh's ledger.
    package static func hasLedger(_ tags: [String]) -> Bool {
        tags.contains { $0.hasPrefix(PublishProtocol.ledgerTagPrefix) }
    }
}
