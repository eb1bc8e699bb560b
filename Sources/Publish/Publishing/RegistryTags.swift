// Reads and writes the tags and stage images of a repository in a registry, for `PublishProtocol`.
import BlobStore
import Digests
import Fetching
import Images
import Ledgers
import Locks
import Registry
import Reports
import Solver
import Synchronization
import Tasks

/// One build accesses its repo's tags through this object. It keeps the last listing, and every full listing shows the
/// stages that a cleanup has marked as rejected.
final class RegistryTags: StageTags {
    private let place: RegistryRepo.Place
    private let lister: TagLister
    private let fetcher: LayerFetcher
    private let markers: MarkerImages
    private let pins: StagePins
    private let now: @Sendable () -> Int64
    /// Returns the offsets of this host's clock from the clocks of nodes, in milliseconds.
    private let nodesClockOffsets: @Sendable () -> [String: Int64]
    private let report: @Sendable (BuildEvent) -> Void
    private let seen = SeenTags()
    private let listings = SharedRead<(names: [String], listing: TagListing)>()
    private let markedDigests = Mutex<Set<StageDigest>>([])
    private let markerWrites = SingleFlight<String>()
    /// Tags that `putMarker` has written.
    private let writtenMarkers = Mutex<Set<String>>([])
    private let isClockReported = Atomic(false)

    init(
        _ place: RegistryRepo.Place, fetcher: LayerFetcher, markers: MarkerImages, pins: StagePins,
        now: @escaping @Sendable () -> Int64, nodesClockOffsets: @escaping @Sendable () -> [String: Int64],
        report: @escaping @Sendable (BuildEvent) -> Void
    ) {
        self.place = place
        lister = TagLister(client: place.client, repository: place.repository, early: place.earlyListing)
        self.fetcher = fetcher
        self.markers = markers
        self.pins = pins
        self.now = now
        self.nodesClockOffsets = nodesClockOffsets
        self.report = report
    }

    var name: String { place.name }
    var isLockNamed: Bool { place.isLockNamed }
    var images: RegistryImages {
        RegistryImages(client: place.client, repository: place.repository, store: place.store)
    }

    func pusher(for subject: String) -> LayerPusher {
        LayerPusher(
            blobs: LayerBlobs(store: place.store, fetcher: fetcher, report: report), client: place.client,
            repository: place.repository, subject: subject)
    }

    func listed() async throws -> TagListing { try await list().listing }

    func list() async throws -> (names: [String], listing: TagListing) {
        try await listings.value {
            let names = try await withoutMarkedStages(try await lister.all())
            let listing = TagListing(names, now: now())
            await seen.set(listing)
            return (names, listing)
        }
    }

    /// Returns a listing in which the stages marked by a cleanup look rejected. They are not rejected in the repo: the
    /// cleanup may keep them for another build.
    private func withoutMarkedStages(_ names: [String]) async throws -> [String] {
        let marked = try await pins.marked(in: names)
        markedDigests.withLock { $0.formUnion(marked.compactMap { StageID(tag: $0)?.digest }) }
        return names + marked.sorted().map { $0 + TagListing.rejectedSuffix }
    }

    /// Whether a cleanup has marked a stage with this digest. A replacement must have another manifest.
    func isMarked(_ digest: StageDigest) -> Bool { markedDigests.withLock { $0.contains(digest) } }

    func listed(startingWith prefix: String) async throws -> [String]? { try await lister.tags(startingWith: prefix) }

    func lastListed() async -> TagListing? { await seen.listing }

    /// Whether other builds publish to the repo under the locks of a synchronization server that this build does not use.
    func hasStrangers(_ listing: TagListing) -> Bool {
        !isLockNamed && Self.hasLockClients(listing.others)
    }

    static func hasLockClients(_ tags: some Sequence<String>) -> Bool {
        tags.contains { $0.utf8.starts(with: ClientID.prefix.utf8) }
    }

    func tagged(_ id: StageID) async throws -> BlobDigest? {
        try await place.client.digest(at: id.description, of: place.repository)
    }

    func acceptedForm(of manifest: EncodedDocument) async throws -> EncodedDocument {
        let accepted = try await place.client.acceptedForm(of: manifest, in: place.repository)
        guard accepted != manifest else { return manifest }
        try StoredImage.write([accepted], to: place.store)
        try place.store.blobs.sync([accepted.digest])
        return accepted
    }

    func put(_ manifest: EncodedDocument, at id: StageID) async throws {
        do {
            try await place.client.putManifest(manifest, at: .tag(id.description), of: place.repository) { blob in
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
            manifestBytes: try place.store.blobs.read(stored.manifestDigest, atMost: Manifest.bytesMax),
            config: stored.configDigest, diffIDs: stored.config.diffIDs)
    }

    func remember(_ id: StageID, _ digest: BlobDigest) throws -> StageSummary {
        try images.remember(id, digest).summary
    }

    func completed(_ publication: Publication) async throws -> EncodedDocument? {
        guard let (manifest, bytes) = try manifest(of: publication) else { return nil }
        // The node that has the config built the image, so it also has the highest layer.
        let neighbours = [publication.image.diffIDs.last ?? manifest.config.digest] + publication.image.diffIDs
        for (blob, neighbour) in zip([manifest.config] + manifest.layers, neighbours) {
            if try await place.client.blobExists(blob.digest, of: place.repository) { continue }
            guard try await fetcher.recover(blob, near: neighbour, report: report) else { return nil }
            try await pusher(for: publication.id.description).send(blob)
        }
        return EncodedDocument(bytes: bytes, mediaType: manifest.mediaType)
    }

    /// Makes sure that a blob of an image is here; false when nobody gives it.
    private func bring(_ blob: Descriptor, of manifest: BlobDigest) async throws -> Bool {
        if try place.store.blobs.verifiedSize(blob.digest) != nil { return true }
        guard let image = try? StoredImage.read(manifest, from: place.store.blobs),
            let index = image.manifest.layers.firstIndex(where: { $0.digest == blob.digest })
        else { return false }
        return try await fetcher.recover(blob, near: image.config.diffIDs[index], report: report)
    }

    /// Reads the manifest from the record or from this node's store. Its bytes are kept: another program may have written them.
    private func manifest(of publication: Publication) throws -> (Manifest, bytes: [UInt8])? {
        let bytes: [UInt8]
        if !publication.image.manifestBytes.isEmpty {
            bytes = publication.image.manifestBytes
        } else if place.store.blobs.contains(publication.manifest) {
            bytes = try place.store.blobs.read(publication.manifest, atMost: Manifest.bytesMax)
        } else {
            return nil
        }
        guard BlobDigest(of: bytes) == publication.manifest,
            case .image(let manifest)? = try? ManifestDocument(bytes, contentType: nil)
        else { return nil }
        return (manifest, bytes)
    }

    func warnOfClock(_ warning: String) {
        if !isClockReported.exchange(true, ordering: .relaxed) { report(.warning(warning)) }
    }

    func clockOffsets() async throws -> [String: Int64] {
        var offsets = nodesClockOffsets()
        offsets[place.repository.registry] = try await place.client.clockReading(of: place.repository)?.certainOffset
        return offsets
    }
}

/// The actor holds the last listing of the repo's tags.
private actor SeenTags {
    private(set) var listing: TagListing?

    func set(_ listing: TagListing) { self.listing = listing }
}
