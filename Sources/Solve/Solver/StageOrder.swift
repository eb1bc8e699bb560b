// What a worker is asked to make, and what it answers.
package import Digests
package import Images
package import Reports
package import Scheduling
package import Stages

/// One stage to run, with everything that its result depends on.
package struct StageOrder: Sendable {
    package let stage: StageIndex
    package let title: StageTitle
    package var digest: StageDigest?
    package let work: StageWork
    /// What it is built on.
    package var parent: StageContent
    /// The content of stages that it reads.
    package var sources: [StageIndex: StageContent]
    /// Whether the result is remembered on the node under the digest.
    package var isRemembered: Bool
    /// What names the step beside its work, digests filled in: whoever is given the order finds `digest` again.
    package var origins: StepOrigins?
    /// By diff id, the nodes that have a layer which no repo has.
    package var holders: [BlobDigest: [Scheduler.NodeID]]
    /// What its contents miss; the order can't be run before `filled(by:)`.
    package var awaited: [AwaitedLayer]
    /// The step runs whatever caches hold, and its result replaces theirs.
    package var ignoresCache = false
    /// Ids of the `tmp_dir` mounts that an earlier stage used: the step fails on a host that does not have them.
    package var existingDirectories: [String] = []
    package var introspection: Introspection?
    /// For `introspection`. It is not sent: a node calls the client back.
    package var terminal: TerminalExchange?

    package init(
        stage: StageIndex, title: StageTitle, digest: StageDigest?, work: StageWork, parent: StageContent,
        sources: [StageIndex: StageContent], isRemembered: Bool, origins: StepOrigins?,
        holders: [BlobDigest: [Scheduler.NodeID]] = [:], awaited: [AwaitedLayer] = []
    ) {
        self.stage = stage
        self.title = title
        self.digest = digest
        self.work = work
        self.parent = parent
        self.sources = sources
        self.isRemembered = isRemembered
        self.origins = origins
        self.holders = holders
        self.awaited = awaited
    }

    /// As `Stage.programPlatform`. It travels in `origins`, where clients of every protocol version put it.
    package var programPlatform: Platform? {
        work.process == nil ? nil : origins.flatMap { Platform(nameInDigests: $0.platform) }
    }

    /// The oldest version of the mesh protocol whose nodes can build it.
    package var protocolVersion: UInt32 {
        ProtocolVersion.required(for: work, origins: origins, ignoresCache: ignoresCache)
    }
}

package struct StageResult: Sendable {
    /// Nil when the stage changed no file.
    package let layer: LayerName?
    /// What it was built on was fetched from there first; nil when the node had it.
    package var pulledFrom: BaseSource?
    package let duration: Duration
    /// Its maker's word for the layer; nil where nobody else is to rely on it.
    package let statement: StepStatement?
    /// The layer is that of an earlier run.
    package let isCached: Bool
    /// Bytes that its program needed at most, without the page cache; 0: not measured.
    package var peakMemory: Int64 = 0

    package init(
        layer: LayerName?, pulledFrom: BaseSource?, duration: Duration, statement: StepStatement? = nil,
        isCached: Bool = false
    ) {
        self.layer = layer
        self.pulledFrom = pulledFrom
        self.duration = duration
        self.statement = statement
        self.isCached = isCached
    }
}

/// One stage to publish.
package struct PublishOrder: Sendable {
    package let stage: StageIndex
    package let title: StageTitle
    package let digest: StageDigest
    package let content: StageContent
    package let labels: [String: String]
    /// The stage that it is built on; the new one is never older.
    package let parent: StageID?
    /// Other publications that it is made of: those that it copies from, and images that its arguments name.
    package let sources: [StageID]
    /// By diff id, the nodes that have a layer which no repo has.
    package let holders: [BlobDigest: [Scheduler.NodeID]]
    /// Applied again under the lock: another builder may have published meanwhile.
    package var selection: Selection
    /// Whether the stage had today's inputs at a commit; true where that can't be told. Asked about candidates without a
    /// record. Until the coordinator sets this and `isAncestor`, no stage that needs an answer is chosen.
    package var isCurrent: @Sendable (_ commit: String) async -> Bool = { _ in false }
    package var isAncestor: AncestryCheck = { _ in false }
    /// What its config says. Nil: the platform of its base, or the host's where it has none.
    package var platform: Platform?

    package init(
        stage: StageIndex, title: StageTitle, digest: StageDigest, content: StageContent, labels: [String: String],
        parent: StageID?, sources: [StageID] = [], holders: [BlobDigest: [Scheduler.NodeID]] = [:]
    ) {
        self.stage = stage
        self.title = title
        self.digest = digest
        self.content = content
        self.labels = labels
        self.parent = parent
        self.sources = sources
        self.holders = holders
        selection = Selection(parent: parent)
    }
}
