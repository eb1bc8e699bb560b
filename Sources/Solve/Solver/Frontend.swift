// What the solver asks of a frontend: the stages of an image, step by step (Architecture.md).
package import Stages

/// Turns a project's files into stages. The solver knows no file format: it only calls these.
package protocol Frontend: Sendable {
    /// Called when the image's dependencies are done, and again whenever the last answer asked for it.
    func expand(_ request: ExpansionRequest) async throws -> Expansion
    /// Whether `stage`, as the frontend gave it, had the same inputs at `commit`; true where that can't be told.
    func isCurrent(
        _ stage: Stage, at index: StageIndex, commit: String, dependencies: [PublishedStage]
    ) async -> Bool
    /// About `Selection.commits`; false for a commit that is gone. Each question is asked once in a build.
    func isAncestor(_ question: AncestryQuestion) async throws -> Bool
    /// Called while dependencies of an image are being published. Nil when no step can run yet, or when the image may be a
    /// cache hit whatever their names will be.
    func earlySteps(_ request: EarlyRequest) async -> EarlySteps?
}

/// For a frontend without steps.
extension Frontend {
    package func earlySteps(_ request: EarlyRequest) async -> EarlySteps? { nil }
}

package struct ExpansionRequest: Sendable {
    /// A place in `BuildRequest.targets`.
    package let image: Int
    /// The images of `BuildTarget.needs`, in that order.
    package let dependencies: [PublishedStage]
    /// The published stages of each of those images, by `StageTitle.name`.
    package var dependencyStages: [[String: PublishedStage]] = []
    /// Those given so far; new ones are numbered from `stages.count`.
    package let stages: [Stage]
    /// By number, the stages that are in the repo. A frontend may read them to compute values for later stages.
    package let chosen: [Int: PublishedStage]
    /// A deferred stage that has to be built. It is not among `stages`: the answer ends in its replacement, which has the
    /// same rule.
    package let deferred: Stage?
    /// `deferred` is in the repo after all: a dry run expands it only to show its work.
    package var isCacheHit = false

    package init(
        image: Int, dependencies: [PublishedStage] = [], stages: [Stage] = [], chosen: [Int: PublishedStage] = [:],
        deferred: Stage? = nil
    ) {
        self.image = image
        self.dependencies = dependencies
        self.stages = stages
        self.chosen = chosen
        self.deferred = deferred
    }
}

package struct Expansion: Sendable {
    package enum Next: Hashable, Sendable {
        /// `last` is the image.
        case done(last: StageIndex)
        /// More stages follow when these published stages are in the repo.
        case needs([StageIndex])
        /// The same for one stage, but a dry run goes on as soon as it knows that the stage would be built.
        case after(StageIndex)
    }

    /// Parents first. Only the last may be deferred, and steps are built on steps and bases only.
    package var stages: [Stage]
    package var next: Next
    /// Images inside this one that are reported on their own.
    package var internalImages: [InternalImage]
    /// The frontend can't build on a cache hit: `stages` take the place of that stage and of all after it.
    package var replaces: (number: Int, reason: String)?

    package init(stages: [Stage], next: Next, internalImages: [InternalImage] = []) {
        self.stages = stages
        self.next = next
        self.internalImages = internalImages
    }
}

/// The arguments of `Frontend.isCurrent` but for the commit.
package struct CommitCheck: Sendable {
    package let stage: Stage
    package let index: StageIndex
    package let dependencies: [PublishedStage]

    func isCurrent(at commit: String, by frontend: any Frontend) async -> Bool {
        await frontend.isCurrent(stage, at: index, commit: commit, dependencies: dependencies)
    }
}
