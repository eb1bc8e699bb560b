// What the actors of the mesh need of the world. World modules fulfil these; tests fulfil them with values.
package import Digests
package import Images
package import Reports
package import Scheduling
package import Stages

/// A stage in the repo, as its manifest and config say.
package struct PublishedStage: Sendable {
    package let facts: StageFacts
    /// Its service labels (`StageLabel.isService`).
    package let labels: [String: String]
    /// The diff IDs of its layers, lowest first.
    let layers: [BlobDigest]

    package init(facts: StageFacts, labels: [String: String] = [:], layers: [BlobDigest] = []) {
        self.layers = layers
        self.facts = facts
        self.labels = labels
    }

    package var id: StageID { facts.id }
}

package struct PublishOutcome: Sendable {
    package let published: PublishedStage
    /// Somebody else's publication was chosen.
    package let isAdopted: Bool
    /// Those of the order's content; nil when the publication has other files than that.
    package let layers: [LayerID]?
    /// What it was built on was fetched from there; nil when the node had it, or needed none of it.
    package let pulledFrom: BaseSource?
    package let duration: Duration

    package init(
        published: PublishedStage, isAdopted: Bool, layers: [LayerID]?, pulledFrom: BaseSource?, duration: Duration
    ) {
        self.published = published
        self.isAdopted = isAdopted
        self.layers = layers
        self.pulledFrom = pulledFrom
        self.duration = duration
    }
}

package struct IndexRequest: Sendable {
    package let stages: IndexedStages
    /// Nothing may be written.
    package let isCheck: Bool

    package init(stages: IndexedStages, isCheck: Bool) {
        self.stages = stages
        self.isCheck = isCheck
    }
}

package struct IndexOutcome: Sendable {
    package let facts: StageFacts
    /// The repo did not have it, or had a wrong one.
    package let isWritten: Bool

    package init(facts: StageFacts, isWritten: Bool) {
        self.facts = facts
        self.isWritten = isWritten
    }
}

/// Where stages are published: a registry's repository, or this node's own disk.
package protocol StageRepo: Sendable {
    /// All tags of the repo itself, once per build.
    func tags() async throws -> [String]
    /// The tags of each secondary repo, in their order; none of one that does not answer.
    func secondaryTags() async throws -> [[String]]
    /// Nil when the stage is not there any more or can't be used; it is marked as cleaned or rejected then.
    func describe(_ id: StageID) async throws -> PublishedStage?
    /// Reads a stage and changes nothing. Repo 0 is this one, and the secondary repos follow.
    func inspect(_ id: StageID, in repo: Int) async throws -> PublishedStage?
    /// Copies a stage of a secondary repo under its tag. Nil when it can't be copied, or `selection` chooses another stage
    /// that was published meanwhile.
    func adopt(_ id: StageID, from repo: Int, selection: Selection, isAncestor: @escaping AncestryCheck) async throws
        -> PublishedStage?
    /// Rejects the stages that readers have found broken since the last call, and reads no other. False when there is none.
    func rejectNoted() async throws -> Bool
    /// For a failed build: does the same, and may read all the stages that the build used to find more.
    func rejectBroken() async throws -> Bool
    func publish(_ order: PublishRequest) async throws -> PublishOutcome
    /// The index of published stages, written unless the repo has it. Nil when a check finds none, or a wrong one.
    func index(_ request: IndexRequest) async throws -> IndexOutcome?
    /// Writes the tags that keep a cleanup from deleting what was built. Throws if a cleanup has taken a stage, and
    /// `rejectBroken` is true then.
    func keep(_ images: [KeptImage]) async throws
}

/// For a repo without secondary ones, whose readers note no broken stages.
extension StageRepo {
    package func rejectNoted() async throws -> Bool { false }
    package func secondaryTags() async throws -> [[String]] { [] }
    package func adopt(_ id: StageID, from repo: Int, selection: Selection, isAncestor: @escaping AncestryCheck)
        async throws -> PublishedStage?
    { nil }
}

/// What `StageRepo.keep` writes about one image.
package struct KeptImage: Sendable {
    package let name: String
    /// Its last stage, or its index.
    package let stage: StageID
    /// All of its stages, platform by platform.
    package let stages: [StageID]
    /// Those of its stages and of its index.
    package let manifests: [StageID: BlobDigest]
    /// Something was built or published by this build.
    package let isNew: Bool

    package init(_ record: ImageRecord, isNew: Bool) {
        name = record.name
        stage = record.facts.id
        let images = record.platforms.isEmpty ? [record] : record.platforms
        let facts = images.flatMap { $0.stages.map(\.facts) + [$0.facts] }
        stages = facts.map(\.id)
        manifests = (facts + [record.facts]).reduce(into: [:]) { $0[$1.id] = $1.manifestDigest }
        self.isNew = isNew
    }
}

/// How far a worker is with a shard. The scheduler goes by it, and the log's events follow from it.
package enum StageProgress: Sendable {
    /// Its inputs are on their way to the node, or have arrived; then it waits for a slot.
    case inputTransfer(isUnderWay: Bool)
    /// No other node would have the stage sooner. At most once for each stage; a cache hit may come without it.
    case began(StageTitle)
    /// The stage with this number in the shard waits for something else now. `recall` comes with `Wait.slot`.
    case waiting(Int, Scheduler.Wait, recall: StageRecall? = nil)
    /// Once for each stage that has its result, with its number in the shard, in their order.
    case made(Int, StageResult)
}

/// The way to a worker, in this process or on another node.
package protocol WorkerLink: Sendable {
    func remembered(_ steps: [StageDigest]) async throws -> [StageDigest: StepRecord]
    func caches(_ query: CacheMountQuery) async throws -> CacheMountReport
    /// Makes the stages of one shard, each on what those before it made; the first that fails ends it.
    ///
    /// - Parameter report: takes what is only shown to people; nothing is decided by it.
    func perform(
        _ shard: [ExecRequest], report: @escaping @Sendable (BuildEvent) -> Void,
        progress: @escaping @Sendable (StageProgress) -> Void
    ) async throws
}

/// For a node without cache mounts.
extension WorkerLink {
    package func caches(_ query: CacheMountQuery) async throws -> CacheMountReport { CacheMountReport() }
}
