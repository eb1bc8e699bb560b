// Keeps a build's stages on this host, without a registry.
package import BlobStore
package import Digests
package import Fetching
package import Images
package import Ledgers
package import Locks
package import Reports
package import Solver
package import Stages

/// In this repo tags are files, images lie in the store, and nothing is compressed. It needs no ledger, because a tag's
/// file is created exclusively and never overwritten.
package struct LocalRepo: AdoptingRepo {
    let store: Store
    let project: String
    private let locks: any PublishLock
    private let fetcher: LayerFetcher
    let images: LocalImages
    private let report: @Sendable (BuildEvent) -> Void
    private let platform: Platform
    /// Unix milliseconds.
    private let now: @Sendable () -> Int64
    private let recentLayers = RecentLayers()
    private let used: UsedLocalStages

    package init(
        store: Store, project: String, partition: String, locks: any PublishLock, fetcher: LayerFetcher,
        platform: Platform,
        now: @escaping @Sendable () -> Int64, report: @escaping @Sendable (BuildEvent) -> Void
    ) {
        self.store = store
        self.project = project
        self.locks = locks
        self.fetcher = fetcher
        images = LocalImages(store: store, project: project, partition: partition)
        used = UsedLocalStages(of: images, in: store)
        self.platform = platform
        self.now = now
        self.report = report
    }

    package var importTags: (any ImportTags)? { nil }
    package func otherTags() async -> Set<String> { [] }

    /// A build that starts over lists again, perhaps because a layer is gone.
    package func tags() async throws -> [String] {
        recentLayers.removeAll()
        return try store.tags.list(images.folder)
    }

    package var broken: BrokenStages { fetcher.broken }

    package func describe(_ id: StageID) async throws -> PublishedStage? {
        let summary = try images.labeledSummary(id, recent: (recentLayers, now()))
        return try await published(id, summary)
    }

    private func describeFromDisk(_ id: StageID) async throws -> PublishedStage? {
        try await published(id, images.labeledSummary(id))
    }

    /// A stage without a summary, or with damaged documents, is rejected.
    private func published(_ id: StageID, _ summary: StageSummary?) async throws -> PublishedStage? {
        guard let summary, try used.isUsable(summary) else {
            try await reject(id, reason: "")
            return nil
        }
        used.insert(id)
        return summary.published(id, repo: project, isRemote: false, added: nil)
    }

    /// A stage is noted as broken when the tar of one of its layers can't be had. The other stages are then checked for that too.
    package func rejectBroken() async throws -> Bool {
        let wasNoted = try await rejectNoted()
        let damaged = try used.takeDamaged(needsTars: wasNoted)
        for stage in damaged { try await reject(stage, reason: "") }
        if !damaged.isEmpty {
            report(
                .warning(
                    "local stages are damaged in \(store.root), and are marked as rejected: \(damaged.count) in all"))
        }
        return wasNoted || !damaged.isEmpty
    }

    package func inspect(_ id: StageID, in repo: Int) async throws -> PublishedStage? {
        try images.labeledSummary(id)?.published(id, repo: project, isRemote: false, added: nil)
    }

    package func inspect(_ id: StageID, of other: SecondaryRepo) async throws -> PublishedStage? {
        try await other.summary(id)?.published(id, repo: project, isRemote: false, added: nil)
    }

    package func reject(_ id: StageID, reason: String) async throws {
        _ = try store.tags.create(id.description + TagListing.rejectedSuffix, of: images.folder, Array("rejected".utf8))
    }

    package func publish(_ order: PublishRequest) async throws -> PublishOutcome {
        let clock = ContinuousClock()
        let start = clock.now
        let root = try await fetcher.image(of: order.content)
        // A stage that only changes the configuration needed no layer so far; whoever runs the image does.
        let pulledFrom = try await fetcher.layers(of: order.content, report: report).pulledFrom
        let (published, isAdopted) = try await locks.holding(project: project, digest: order.digest) { _ in
            try await decide(order, root)
        }
        let diffIDs = (root?.config.diffIDs ?? []) + order.content.layers.map(\.diffID)
        let isAsMade = try !isAdopted || images.summary(published.id)?.diffIDs == diffIDs
        return PublishOutcome(
            published: published, isAdopted: isAdopted, layers: isAsMade ? order.content.layers : nil,
            pulledFrom: pulledFrom, duration: start.duration(to: clock.now))
    }

    /// What is there, or what it now writes.
    private func decide(_ order: PublishRequest, _ root: BaseImage?) async throws -> (PublishedStage, Bool) {
        let listing = try listing(of: order.digest)
        var search = StageSearch(order, among: listing.candidates(of: order.digest))
        if let published = try await search.next(reading: describeFromDisk) { return (published, true) }
        return (try write(order, root, after: listing), false)
    }

    private func write(_ order: PublishRequest, _ root: BaseImage?, after listing: TagListing) throws -> PublishedStage
    {
        var timestamp = PublishProtocol.timestamp(
            of: order, now: now(), after: [listing.greatestTimestamp(of: order.digest)])
        let draft = ImageDraft(
            order, root: root, platform: platform, created: Timestamp.text(milliseconds: timestamp))
        let config = draft.config.encoded()
        let manifest = Manifest(config: config.descriptor, layers: draft.layers.map(descriptor))
        var summary = try keep(manifest, draft.config, config).summary
        summary.boot = store.layers.boot
        while true {
            let id = try PublishProtocol.stageID(order, timestamp)
            // A tag that exists is never touched: another moment is tried.
            if case .created = try store.tags.create(
                id.description, of: images.folder, Array(summary.text.utf8))
            {
                used.insert(id)
                let added = order.content.layers.last?.byteCount
                return summary.published(id, repo: project, isRemote: false, added: added)
            }
            timestamp += 1
        }
    }

    /// Local images name their layers by the tar itself.
    private func descriptor(_ layer: ImageLayer) -> Descriptor {
        let size = (layer.blob == nil ? nil : store.layers.record(of: layer.diffID)?.byteCount) ?? layer.byteCount
        return Descriptor(mediaType: .dockerLayerTar, digest: layer.diffID, size: size)
    }

    /// Its layers come to this disk: a local image is whole.
    package func adopt(
        _ id: StageID, from other: SecondaryRepo, selection: Selection, isAncestor: @escaping AncestryCheck,
        beside own: Set<String>
    ) async throws -> PublishedStage? {
        let image = try await other.image(of: id)
        _ = try await fetcher.layers(of: StageContent(root: .base(image)), report: report)
        let config = EncodedDocument(
            bytes: try store.blobs.read(image.manifest.config.digest, atMost: ImageConfig.bytesMax),
            mediaType: image.config.encoded().mediaType)
        let manifest = Manifest(config: config.descriptor, layers: image.layers.map(descriptor))
        var summary = try keep(manifest, image.config, config).summary
        summary.boot = store.layers.boot
        let adoption = Adoption(id: id, summary: summary, selection: selection, isAncestor: isAncestor, listed: own)
        return try await locks.holding(project: project, digest: id.digest) { _ in try await tag(adoption) }
    }

    private func tag(_ adoption: Adoption) async throws -> PublishedStage? {
        let id = adoption.id
        let listing = try listing(of: id.digest)
        guard !listing.isRejected(id),
            try await adoption.isStillChosen(beside: listing.candidates(of: id.digest), reading: describeFromDisk)
        else { return nil }
        // Another build may have copied it meanwhile.
        _ = try store.tags.create(id.description, of: images.folder, Array(adoption.summary.text.utf8))
        return adoption.accepted(try await describeFromDisk(id))
    }

    private func listing(of digest: StageDigest) throws -> TagListing {
        TagListing(try store.tags.list(images.folder, startingWith: digest.hex), now: now())
    }

    private func keep(_ manifest: Manifest, _ config: ImageConfig, _ document: EncodedDocument) throws -> StoredImage {
        let encoded = manifest.encoded()
        try StoredImage.write([document, encoded], to: store)
        return StoredImage(
            manifest: manifest, manifestDigest: encoded.digest, config: config, configDigest: document.digest)
    }

    /// Nobody cleans a local repo by names: there is nothing to write.
    package func keep(_ images: [KeptImage]) async throws {}

    /// No ledger knows of it.
    package func sweep(_ records: any ListedLedger, after last: StageID?) async throws -> StageID? { nil }
}
