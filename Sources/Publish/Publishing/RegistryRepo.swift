// A repository of a registry as the place of stages: blobs first, then one publication under the lock, then its tag.
package import BlobStore
package import Digests
package import Fetching
package import Images
package import Ledgers
package import Locks
package import Registry
package import Reports
package import Solver
import Stages
import Synchronization
import Tasks

package final class RegistryRepo: RejectingRepo {
    let client: RegistryClient
    let repository: RepositoryName
    /// As the user wrote it: the report's and the dependencies' name of the repo.
    let name: String
    let project: String
    let store: Store
    let isSharedUnknown: Bool
    let isLockNamed: Bool
    private let isOfThisHost: Bool
    /// It was said that others may publish at the same time.
    private let isWarned = Atomic(false)
    /// The images of which it was said that a stage has several variants; nil stands for copied stages.
    let imagesWithVariants = Mutex<Set<String?>>([])
    let locks: any PublishLock
    let ledger: any Ledger
    let nonce: @Sendable () -> String
    let fetcher: LayerFetcher
    let platform: Platform
    let markers: MarkerImages
    let protection: ImageProtection
    /// The digests of stages that a cleanup has marked. A replacement must have another manifest.
    let markedDigests = Mutex<Set<StageDigest>>([])
    /// A cleanup took stages of this build, which starts over.
    let hasLostStages = Atomic(false)
    let now: @Sendable () -> Int64
    /// Of the host's clock from those of nodes, in milliseconds.
    let nodesClockOffsets: @Sendable () -> [String: Int64]
    let report: @Sendable (BuildEvent) -> Void
    let seen = SeenTags()
    let lister: TagLister
    let listings = SharedRead<(names: [String], listing: TagListing)>()
    let uploadedLayers = UploadedLayers()
    let markerWrites = SingleFlight<String>()
    /// Tags that `putMarker` has written.
    let writtenMarkers = Mutex<Set<String>>([])
    private let isClockReported = Atomic(false)

    package struct Place: Sendable {
        package let client: RegistryClient
        package let repository: RepositoryName
        package let name: String
        package let project: String
        package let store: Store
        /// Builders that nobody told us of may publish to the repo, too: it is listed once more after each tag.
        package let isSharedUnknown: Bool
        /// Somebody said where locks are held.
        package let isLockNamed: Bool
        /// No other host reaches its registry.
        package let isOfThisHost: Bool
        package var earlyListing: EarlyListing?

        package init(
            client: RegistryClient, repository: RepositoryName, name: String, project: String, store: Store,
            isSharedUnknown: Bool, isLockNamed: Bool, isOfThisHost: Bool
        ) {
            self.client = client
            self.repository = repository
            self.name = name
            self.project = project
            self.store = store
            self.isSharedUnknown = isSharedUnknown
            self.isLockNamed = isLockNamed
            self.isOfThisHost = isOfThisHost
        }
    }

    package init(
        _ place: Place, locks: any PublishLock, ledger: any Ledger, fetcher: LayerFetcher, platform: Platform,
        cleanup: CleanupTags?, meta: MetaRepo, now: @escaping @Sendable () -> Int64,
        nodesClockOffsets: @escaping @Sendable () -> [String: Int64],
        nonce: @escaping @Sendable () -> String, report: @escaping @Sendable (BuildEvent) -> Void
    ) {
        client = place.client
        repository = place.repository
        lister = TagLister(client: client, repository: repository, early: place.earlyListing)
        name = place.name
        project = place.project
        store = place.store
        isSharedUnknown = place.isSharedUnknown
        isLockNamed = place.isLockNamed
        isOfThisHost = place.isOfThisHost
        self.locks = locks
        self.ledger = ledger
        self.nonce = nonce
        self.fetcher = fetcher
        self.platform = platform
        markers = meta.primary
        protection = ImageProtection(meta, cleanup: cleanup, nonce: nonce) { report(.warning($0)) }
        self.now = now
        self.nodesClockOffsets = nodesClockOffsets
        self.report = report
    }

    package func tags() async throws -> [String] {
        // A build that starts over may have met a lost blob.
        uploadedLayers.forget()
        let (names, listing) = try await list()
        try await protection.verifyMetaRepo(among: names)
        if hasStrangers(listing) { noteOtherLocks() }
        return names
    }

    package func otherTags() async -> Set<String> { await seen.listing?.others ?? [] }

    /// Without their locks this build may publish what somebody else is publishing.
    private func noteOtherLocks() {
        isWarned.store(true, ordering: .relaxed)
        report(
            .warning(
                "other builds publish to \(name) using a synchronization server, and this build does not: pass the "
                    + "same server with --synchronization (werf's default is https://synchronization.werf.io), or "
                    + ":local if only this host publishes"))
    }

    /// Of a build that publishes something: who only uses what is there is in nobody's way.
    func noteUnknownBuilders() {
        guard isSharedUnknown, !isOfThisHost, !isWarned.exchange(true, ordering: .relaxed) else { return }
        report(
            .warning(
                "other hosts may publish to \(name) at the same time, and this build uses local locks: pass a shared "
                    + "lock server with --synchronization, or :local if only this host publishes"))
    }

    func warnOfClock(_ warning: String) {
        if !isClockReported.exchange(true, ordering: .relaxed) { report(.warning(warning)) }
    }

    var images: RegistryImages { RegistryImages(client: client, repository: repository, store: store) }

    var agreement: PublishProtocol {
        PublishProtocol(
            tags: self, ledger: ledger, locks: locks, project: project, isSharedUnknown: isSharedUnknown, now: now,
            nonce: nonce, clock: ContinuousClock(), report: report)
    }

    package func describe(_ id: StageID) async throws -> PublishedStage? { try await agreement.describe(id) }

    package func reject(_ id: StageID, reason: String) async throws {
        try await agreement.reject(id, reason: reason)
    }

    package func sweep(_ records: any ListedLedger, after last: StageID?) async throws -> StageID? {
        guard let listing = await seen.listing else { return nil }
        let page = try await agreement.sweep(records, listing, after: last)
        if page.count > 0 {
            report(.detail("\(page.count) stages were dropped from the ledger: their tags are missing from \(name)"))
        }
        return page.last
    }

    /// Layers of one image that go up at once: each may hold a connection, and compress on several threads.
    static let layersAtOnce = 4

    func pusher(for subject: String) -> LayerPusher {
        LayerPusher(
            blobs: LayerBlobs(store: store, fetcher: fetcher, report: report), client: client, repository: repository,
            subject: subject)
    }

    package func publish(_ order: PublishRequest) async throws -> PublishOutcome {
        let clock = ContinuousClock()
        let start = clock.now
        noteUnknownBuilders()
        let root = try await fetcher.image(of: order.content)
        let created = Timestamp.text(milliseconds: now())
        var draft = ImageDraft(order, root: root, platform: platform, created: created)
        // `imageSpec` inherits the time, and would give the very manifest that the cleanup deletes.
        if markedDigests.withLock({ $0.contains(order.digest) }) { draft.config.created = created }
        // A config that holds the present time is not in the registry yet.
        let (pushed, layers) = try await pusher(for: order.title.description).push(
            draft, built: order.content.layers.map(\.diffID), isConfigNew: draft.config.created == created,
            uploadedLayers)
        let pulledFrom: BaseSource? = layers.contains(where: \.isPulled) ? .registry : nil
        let descriptors = layers.map(\.descriptor)
        let (config, manifest) = (pushed.config, pushed.document)
        let diffIDs = try pushed.keep(in: store).config.diffIDs
        // The ledger's record names them: whoever finishes the publication after a crash must find them.
        try store.blobs.sync([config.digest, manifest.digest])
        do {
            let image = Publication.Image(
                manifestBytes: manifest.bytes, config: config.digest, diffIDs: diffIDs)
            let (published, isAdopted) = try await agreement.decide(order, manifest, image)
            await warnOfVariants(of: published.id, order.selection, order.isAncestor, title: order.title)
            let isAsMade = try await isAdopted ? summary(published.id).diffIDs == image.diffIDs : true
            fetcher.note(order.content.layers, publishedIn: published.facts.id)
            let made = descriptors.suffix(order.content.layers.count).map(\.digest)
            fetcher.caches?.note(published.facts.id, made: made)
            return PublishOutcome(
                published: published, isAdopted: isAdopted, layers: isAsMade ? order.content.layers : nil,
                pulledFrom: pulledFrom, duration: start.duration(to: clock.now))
        } catch let error as RegistryError where error.isBroken {
            try await noteLoss(order, root, error)
            throw error
        } catch let error as RejectedParent {
            fetcher.broken.note(error.parent, reason: RejectedParent.reason)
            throw error
        }
    }

    /// The registry refused the manifest: perhaps it has lost a layer of the stage that this one is built on.
    private func noteLoss(_ order: PublishRequest, _ root: BaseImage?, _ error: RegistryError) async throws {
        for layer in root?.manifest.layers ?? [] {
            guard try await !client.blobExists(layer.digest, of: repository) else { continue }
            return fetcher.note(error, in: order.content)
        }
    }
}

/// The last listing of the repo's tags.
actor SeenTags {
    private(set) var listing: TagListing?

    func set(_ listing: TagListing) { self.listing = listing }

    /// - Parameter tag: of no stage.
    func contains(_ tag: String) -> Bool { listing?.others.contains(tag) ?? false }
}
