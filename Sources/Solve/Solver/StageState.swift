// What became of one stage of a build.
import Digests
import Reports
import Scheduling
import Stages

struct StageState: Sendable {
    enum Resolution: Sendable {
        case unknown
        /// In the repo before this build; tentative until `published` is set.
        case reused(StageID)
        /// Another stage of this build has the same key.
        case follows(StageIndex)
        /// Is to be built by these vertices; a dry run has none.
        case made(run: Scheduler.StageIndex?, publish: Scheduler.StageIndex?)
        /// A step whose layer is known without running it here.
        case remembered(LayerID?)
        /// A base image.
        case given
    }

    var digest: StageDigest?
    /// `REPO:TAG`, as soon as others may be named by it.
    var imageName: String?
    var fate = Resolution.unknown
    /// Once the repo has it and said so.
    var published: PublishedStage?
    var result: StageResult?
    /// Of a cache hit, its record. Of a step that the build does not need, the one that later steps were built with.
    var cachedRecord: StepRecord?
    /// As `ExecRequest.refreshedAt`.
    var refreshedAt: Int64 = 0
    /// The node that built it; empty for the coordinator's own.
    var node: String?
    var record: StageRecord?
    /// The content is known without running anything.
    var isAtHand = false
    /// A step that this build runs, or one on top of such a step.
    var isFresh = false
    /// It ignores the cache, or depends on a stage that does.
    var bypassesCache = false
    /// What stands before its settling: its digest, and published parents and sources that are not settled.
    var waits = 0
    /// Of a tentative choice: which lookup it belongs to, and how many of that lookup's questions are open.
    var lookup: (number: Int, questions: Int)?

    init(_ stage: Stage) {
        guard case .base = stage.work else { return }
        fate = .given
        isAtHand = true
    }

    var isSettled: Bool { if case .unknown = fate { false } else { true } }

    /// The publication that stands for it.
    var id: StageID? {
        if case .reused(let id) = fate { id } else { published?.id }
    }

    /// The publication that it has chosen tentatively.
    var awaitedID: StageID? {
        if case .reused(let id) = fate, published == nil { id } else { nil }
    }
}
