// Keeps a build's stages in a repository of a registry.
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

/// This is one build's repo in a registry. It pushes a stage's blobs first and without a lock. Then `PublishProtocol` decides
/// under the lock whether the stage is recorded and tagged.
package final class RegistryRepo: RejectingRepo {
    let place: Place
    let registry: RegistryTags
    let agreement: PublishProtocol
    /// The warning that others may publish at the same time was given.
    private let isWarned = Atomic(false)
    /// The images that have had the warning about several variants. Nil stands for copied stages.
    let imagesWithVariants = Mutex<Set<String?>>([])
    let fetcher: LayerFetcher
    private let platform: Platform
    let markers: MarkerImages
    let protection: ImageProtection
    /// A cleanup took stages of this build, which starts over.
    let hasLostStages = Atomic(false)
    let report: @Sendable (BuildEvent) -> Void
    private let uploadedLayers = UploadedLayers()

    /// The place says which repository is meant, and who else may publish to it.
    package struct Place: Sendable {
        package let client: RegistryClient
        package let repository: RepositoryName
        /// As the user wrote it: the report's and the dependencies' name of the repo.
        package let name: String
        package let project: String
        package let store: Store
        /// Builders without these locks may publish to the repo too, so it is listed once more after each tag.
        package let isSharedUnknown: Bool
        /// The user has said where locks are held.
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
        self.place = place
        self.fetcher = fetcher
        self.platform = platform
        markers = meta.primary
        protection = ImageProtection(meta, cleanup: cleanup, nonce: nonce) { report(.warning($0)) }
        registry = RegistryTags(
            place, fetcher: fetcher, markers: markers, pins: protection.pins, now: now,
            nodesClockOffsets: nodesClockOffsets, report: report)
        agreement = PublishProtocol(
            tags: registry, ledger: ledger, locks: locks, project: place.project,
            isSharedUnknown: place.isSharedUnknown, now: now, nonce: nonce, clock: ContinuousClock(),
            report: report)
        self.report = report
    }

    package func tags() async throws -> [String] {
        // A build that starts over may have met a lost blob.
        uploadedLayers.forget()
        let (names, listing) = try await registry.list()
        try await protection.verifyMetaRepo(among: names)
        if registry.hasStrangers(listing) { noteOtherLocks() }
        return names
    }

    /// Whether a repo with these tags is published to by a mesh's ledger.
    package static func hasLedger(_ tags: [String]) -> Bool {
        tags.contains { $0.hasPrefix(PublishProtocol.ledgerTagPrefix) }
    }

    package func otherTags() async -> Set<String> { await registry.lastListed()?.others ?? [] }

    /// Without their locks this build may publish what somebody else is publishing.
    private func noteOtherLocks() {
        isWarned.store(true, ordering: .relaxed)
        report(
            .warning(
                "other builds publish to \(place.name) using a synchronization server, and this build does not: "
                    + "pass the same server with --synchronization (werf's default is "
                    + "https://synchronization.werf.io), or :local if only this host publishes"))
    }

    /// Warns only a build that publishes something: one that only reuses stages cannot conflict with others.
    func noteUnknownBuilders() {
        guard place.isSharedUnknown, !place.isOfThisHost, !isWarned.exchange(true, ordering: .relaxed) else { return }
        report(
            .warning(
                "other hosts may publish to \(place.name) at the same time, and this build uses local locks: pass "
                    + "a shared lock server with --synchronization, or :local if only this host publishes"))
    }

    package func describe(_ id: StageID) async throws -> PublishedStage? { try await agreement.records.describe(id) }

    package func reject(_ id: StageID, reason: String) async throws {
        try await agreement.records.reject(id, reason: reason)
    }

    package func sweep(_ records: any ListedLedger, after last: StageID?) async throws -> StageID? {
        guard let listing = await registry.lastListed() else { return nil }
        let page = try await agreement.sweep(records, listing, after: last)
        if page.count > 0 {
            report(
                .detail("\(page.count) stages were dropped from the ledger: their tags are missing from \(place.name)"))
        }
        return page.last
    }

    /// Layers of one image that go up at once: each may hold a connection, and compress on several threads.
    static let layersAtOnce = 4

    package func publish(_ order: PublishRequest) async throws -> PublishOutcome {
        let clock = ContinuousClock()
        let start = clock.now
        noteUnknownBuilders()
        let root = try await fetcher.image(of: order.content)
        let created = Timestamp.text(milliseconds: agreement.now())
        var draft = ImageDraft(order, root: root, platform: platform, created: created)
        // `imageSpec` inherits the time, and would give the very manifest that the cleanup deletes.
        if registry.isMarked(order.digest) { draft.config.created = created }
        // A config that holds the present time is not in the registry yet.
        let (pushed, layers) = try await registry.pusher(for: order.title.description).compressing(for: order.form)
            .push(
                draft, as: order.form, built: order.content.layers.map(\.diffID),
                isConfigNew: draft.config.created == created, uploadedLayers)
        let pulledFrom: BaseSource? = layers.contains(where: \.isPulled) ? .registry : nil
        let config = pushed.config
        let manifest = pushed.document
        let diffIDs = try pushed.keep(in: place.store).config.diffIDs
        // The ledger's record names them: whoever finishes the publication after a crash must find them.
        try place.store.blobs.sync([config.digest, manifest.digest])
        do {
            let image = Publication.Image(
                manifestBytes: manifest.bytes, config: config.digest, diffIDs: diffIDs)
            let (published, isAdopted) = try await agreement.decide(order, manifest, image)
            await warnOfVariants(of: published.id, order.selection, order.isAncestor, title: order.title)
            let isAsMade = try await isAdopted ? registry.summary(published.id).diffIDs == image.diffIDs : true
            fetcher.note(order.content.layers, publishedIn: published.facts.id)
            let made = layers.suffix(order.form.convertsLayers ? layers.count : order.content.layers.count)
            fetcher.caches?.note(published.facts.id, made: made.map(\.descriptor.digest))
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
            guard try await !place.client.blobExists(layer.digest, of: place.repository) else { continue }
            return fetcher.note(error, in: order.content)
        }
    }
}
