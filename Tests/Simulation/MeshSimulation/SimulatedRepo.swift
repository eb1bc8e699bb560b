// The registry as one builder sees it: it chooses under a lock, and never overwrites.
package import Digests
import Images
import Reports
package import Scheduling
package import Solver
package import Stages
import Synchronization

package final class SimulatedRepo: StageRepo {
    private struct Variant: Hashable {
        let digest: StageDigest
        let inputs: BlobDigest?

        init(_ order: PublishRequest) {
            digest = order.digest
            inputs = order.selection.inputs
        }
    }

    private struct Counts {
        var published: [Variant: Int] = [:]
        var described: [StageID: Int] = [:]
        var running = 0
        var made = 0
    }

    private let world: SimulatedWorld
    private let project: SimulatedProject
    private let limit: Int
    private let publisher: (any Publisher)?
    private let bring: Bring
    private let decided: Decided
    private let counts = Mutex(Counts())

    /// Gets the layers of what is to be published from the nodes that are said to have them.
    package typealias Bring = @Sendable (StageContent, [BlobDigest: [Scheduler.NodeID]]) async throws -> Void

    /// Hears which stage won where these layers were to be published.
    package typealias Decided = @Sendable ([LayerID], StageID) -> Void

    /// - Parameters:
    ///   - limit: publications at once.
    ///   - publisher: nil: the world's registry, where everything is done in one step.
    package init(
        _ world: SimulatedWorld, _ project: SimulatedProject, limit: Int, publisher: (any Publisher)? = nil,
        bring: @escaping Bring, decided: @escaping Decided = { _, _ in }
    ) {
        self.world = world
        self.project = project
        self.limit = limit
        self.publisher = publisher
        self.bring = bring
        self.decided = decided
    }

    package var running: Int { counts.withLock { $0.running } }
    /// Publications that were begun.
    package var publicationCount: Int { counts.withLock { $0.made } }

    package func tags() async throws -> [String] {
        // Each round of a build begins with this.
        counts.withLock {
            $0.published = [:]
            $0.described = [:]
        }
        project.beginRound()
        try await project.ask("list") { try await world.pass(longest: 50) }
        if let publisher { return try await publisher.tags() }
        return world.state.withLock { $0.tags }
    }

    package func describe(_ id: StageID) async throws -> PublishedStage? {
        let count = counts.withLock { counts in
            counts.described[id, default: 0] += 1
            return counts.described[id, default: 0]
        }
        world.require(count == 1, "\(id) was described \(count) times")
        try await project.ask("describe \(id)") { try await world.pass(longest: 50) }
        if let publisher { return try await publisher.describe(id) }
        return look(id)
    }

    package func inspect(_ id: StageID, in repo: Int) async throws -> PublishedStage? {
        try await project.ask("inspect \(id)") { try await world.pass(longest: 50) }
        let isUsable = world.state.withLock { state in
            let isThere = repo == 0 ? state.tags.contains(id.description) : state.secondary.contains(id)
            return isThere && state.stored[id] != nil && !state.broken.contains(id)
        }
        return isUsable ? published(id) : nil
    }

    package func secondaryTags() async throws -> [[String]] {
        let tags = world.state.withLock { $0.secondary.map(\.description) }
        return tags.isEmpty ? [] : [tags]
    }

    /// Copying reads the layers, so a stage without them is not copied.
    package func adopt(_ id: StageID, from repo: Int, selection: Selection, isAncestor: @escaping AncestryCheck)
        async throws -> PublishedStage?
    {
        try await project.ask("adopt \(id)") { try await world.pass(longest: 300) }
        let listing = world.state.withLock { TagListing($0.tags) }
        world.require(!listing.isRejected(id), "\(id) is copied to the repo that rejected it")
        let isUsable = world.state.withLock { !$0.broken.contains(id) && !$0.withoutLayers.contains(id) }
        guard isUsable, !world.chance(world.faults.brokenPublications) else { return nil }
        if !listing.contains(id) { world.state.withLock { $0.tags.append(id.description) } }
        world.say("\(project.builder) copied \(id) from the secondary repo")
        return published(id)
    }

    package func rejectBroken() async throws -> Bool {
        try await world.pass(longest: 50)
        let found = project.takeUnreadable()
        world.state.withLock { $0.tags += found.map { $0.description + TagListing.rejectedSuffix } }
        return !found.isEmpty
    }

    /// Nil, and rejected, when it can't be used.
    private func look(_ id: StageID) -> PublishedStage? {
        let isBroken = world.chance(world.faults.brokenPublications)
        let isUsable = world.state.withLock { state in
            if isBroken, state.stored[id]?.isStrange == false || state.broken.contains(id) { state.broken.insert(id) }
            guard state.tags.contains(id.description), !state.broken.contains(id), state.stored[id] != nil else {
                state.tags.append(id.description + TagListing.rejectedSuffix)
                return false
            }
            return true
        }
        return isUsable ? published(id) : nil
    }

    package func publish(_ order: PublishRequest) async throws -> PublishOutcome {
        counts.withLock { $0.running += 1 }
        defer { counts.withLock { $0.running -= 1 } }
        begin(order)
        let start = world.clock.now
        try project.readLayers(below: [order.content], for: "a publication")
        try await bring(order.content, order.holders)
        counts.withLock { $0.published[Variant(order), default: 0] += 1 }
        try await world.pass(longest: 300)
        try world.mayFail(world.faults.failingPublications, "publication of \(order.title)")
        let (published, isAdopted) =
            if let publisher { try await publisher.publish(order) } else { try await choose(order) }
        decided(order.content.layers, published.id)
        world.say("\(project.builder) published \(order.title) as \(published.id)\(isAdopted ? ", adopted" : "")")
        // The answer takes its time, too.
        try await world.pass(longest: 50)
        let isAsMade = world.areEqual(StageContent(root: .published(published.id)), order.content)
        return PublishOutcome(
            published: published, isAdopted: isAdopted, layers: isAsMade ? order.content.layers : nil,
            pulledFrom: nil, duration: start.duration(to: world.clock.now))
    }

    private func begin(_ order: PublishRequest) {
        let (count, running) = counts.withLock { counts in
            counts.made += 1
            return (counts.published[Variant(order), default: 0], counts.running)
        }
        world.say("\(project.builder) publishes \(order.title)")
        project.requireBusy("publication of \(order.title)")
        world.require(count == 0, "\(order.digest) was published \(count + 1) times by one build")
        world.require(running <= limit, "\(running) publications at once, and \(limit) are allowed")
        if let parent = order.parent {
            world.require(isThere(parent), "\(order.title) was published before its parent \(parent)")
        }
        if case .published(let id) = order.content.root {
            world.require(isThere(id), "\(order.title) is published on \(id), which is not there")
        }
        project.check(order)
    }

    private func isThere(_ id: StageID) -> Bool { world.state.withLock { $0.tags.contains(id.description) } }

    /// The choice of the order's rule, or a new tag. The last listing and the new tag are one step, as under a lock.
    private func choose(_ order: PublishRequest) async throws -> (PublishedStage, isAdopted: Bool) {
        if world.chance(world.faults.otherBuilders) { addStranger(order) }
        var verdicts: [String: Bool] = [:]
        var ancestry: [AncestryQuestion: Bool] = [:]
        var states: [StageID: Candidate.State] = [:]
        while true {
            let listing = world.state.withLock { TagListing($0.tags) }
            let candidates = listing.candidates(of: order.digest).map {
                Candidate(id: $0, state: states[$0] ?? .unread)
            }
            switch order.selection.choose(among: candidates, isAncestor: { ancestry[$0] }, isCurrent: { verdicts[$0] })
            {
            case .read(let ids): for id in ids { states[id] = look(id).map { .read(labels: $0.labels) } ?? .unusable }
            case .verify(_, let commit): verdicts[commit] = await order.isCurrent(commit)
            case .ancestry(_, let questions):
                for question in questions { ancestry[question] = try await order.isAncestor(question) }
            case .stage(let id): return (published(id), true)
            case .none: return (add(order, to: listing), false)
            }
        }
    }

    /// Never older than the parent, or than what it supersedes.
    private func add(_ order: PublishRequest, to listing: TagListing) -> PublishedStage {
        let given = [listing.greatestTimestamp(of: order.digest), order.selection.supersedes].compactMap { $0 }
        let timestamp = Timestamps.next(
            now: world.milliseconds, greatestGiven: given.max(), parent: order.parent?.timestamp)
        let id = StageID(digest: order.digest, timestamp: timestamp)
        world.state.withLock { state in
            if state.tags.contains(id.description) { state.violations.append("\(id) was given twice") }
            state.tags.append(id.description)
            state.store(id, .init(content: order.content, parent: order.parent, isStrange: false, labels: order.labels))
        }
        return published(id)
    }

    /// Half of them have the same files, as of a stage that always comes out the same. Half are werf's, without labels.
    private func addStranger(_ order: PublishRequest) {
        let id = StageID(digest: order.digest, timestamp: world.milliseconds - 1)
        let strange = LayerID(diffID: BlobDigest(of: Array("\(id)".utf8)), byteCount: 1)
        let content = world.chance(50) ? order.content : StageContent(root: .scratch, layers: [strange])
        let labels = id.timestamp.isMultiple(of: 2) ? order.labels : [:]
        world.state.withLock { state in
            guard state.stored[id] == nil else { return }
            state.tags.append(id.description)
            state.store(id, .init(content: content, parent: order.parent, isStrange: true, labels: labels))
        }
        world.say("another builder published \(id)")
    }

    package func index(_ request: IndexRequest) async throws -> IndexOutcome? {
        let id = request.stages.id
        for entry in request.stages.entries {
            world.require(isThere(entry.stage), "\(entry.stage) is in an index and not there")
        }
        try await project.ask("index \(id)") { try await world.pass(longest: 50) }
        let isNew = !isThere(id)
        if isNew, request.isCheck { return nil }
        if isNew { world.state.withLock { $0.tags.append(id.description) } }
        let facts = StageFacts(index: id, repo: DrawnProject.repo, digest: Self.manifestDigest(of: id), isRemote: true)
        return IndexOutcome(facts: facts, isWritten: isNew)
    }

    package func keep(_ images: [KeptImage]) async throws {
        for image in images { world.require(isThere(image.stage), "\(image.stage) is kept and not there") }
        try await project.ask("keep") { try await world.pass(longest: 50) }
    }

    private static func imageID(of id: StageID) -> BlobDigest { BlobDigest(of: Array(id.description.utf8)) }
    static func manifestDigest(of id: StageID) -> BlobDigest { BlobDigest(of: Array(imageID(of: id).hex.utf8)) }

    /// The stage as a base of others.
    static func base(_ id: StageID) -> BaseImage {
        let base = DrawnImage.baseImage("stage")
        return BaseImage(
            reference: base.reference, manifestDigest: manifestDigest(of: id), manifest: base.manifest,
            config: base.config)
    }

    private func published(_ id: StageID) -> PublishedStage {
        let digest = Self.imageID(of: id)
        return PublishedStage(
            facts: StageFacts(
                id: id, name: DrawnProject.repo + ":" + id.description, imageID: digest,
                manifestDigest: Self.manifestDigest(of: id), createdAt: id.timestamp * 1_000_000,
                byteCount: 1, addedByteCount: nil, commit: ""),
            labels: world.labels(of: id))
    }
}
