// A frontend that puts the `imageSpec` stage on top of the images of another frontend.
package import Digests
package import Images
import Projects
package import Solver
package import Stages
import Synchronization

/// The stage is added once the one below is in the repo. It is deferred, so a cache hit reads no image config.
package final class SpecAppender: Frontend {
    package enum Configs: Sendable {
        /// Reads the config of a stage of the build's own repo.
        case read(@Sendable (StageID) async throws -> ImageConfig)
        /// Nothing is published, and the stage below may be in a secondary repo only: the stage gets no changes.
        case dryRun
    }

    private let inner: any Frontend
    private let specs: ImageSpecs
    private let configs: Configs
    /// The last stage of each image that `inner` is done with, by the index that the `imageSpec` stage will have.
    private let lastStages = Mutex<[StageIndex: StageIndex]>([:])

    package init(_ inner: any Frontend, specs: ImageSpecs, configs: Configs) {
        self.inner = inner
        self.specs = specs
        self.configs = configs
    }

    package func expand(_ request: ExpansionRequest) async throws -> Expansion {
        guard let plan = specs.plans[request.image] else { return try await inner.expand(request) }
        let index = StageIndex(image: request.image, number: request.stages.count)
        let isInners = request.deferred.map { $0.rule.keyword != SpecPlan.stageName } ?? false
        guard !isInners, let last = lastStages.withLock({ $0[index] }) else { return try await expandInner(request) }
        guard let below = request.chosen[last.number] else { return Expansion(stages: [], next: .needs([last])) }
        var changes: [ConfigChange] = []
        if request.deferred != nil, case .read(let read) = configs {
            changes = try plan.changes(of: await read(below.id))
        }
        var stage = plan.stage(on: request.stages[last.number], at: last, chosen: below, changes: changes)
        stage.isDeferred = request.deferred == nil
        return Expansion(stages: [stage], next: .done(last: index))
    }

    package func earlySteps(_ request: EarlyRequest) async -> EarlySteps? { await inner.earlySteps(request) }

    private func expandInner(_ request: ExpansionRequest) async throws -> Expansion {
        var expansion = try await inner.expand(request)
        let last: StageIndex? = if case .done(let last) = expansion.next { last } else { nil }
        let first = expansion.replaces?.number ?? request.stages.count
        let index = StageIndex(image: request.image, number: first + expansion.stages.count)
        lastStages.withLock { $0[index] = last }
        if let last { expansion.next = .needs([last]) }
        return expansion
    }

    /// An `imageSpec` stage has the commit of the stage below, so werf.yaml at that commit says nothing about it. One
    /// without a record is reused where it has the chosen stage's commit and its digest leaves no doubt about its spec.
    package func isCurrent(
        _ stage: Stage, at index: StageIndex, commit: String, dependencies: [PublishedStage]
    ) async -> Bool {
        guard stage.rule.keyword == SpecPlan.stageName, let plan = specs.plans[index.image] else {
            return await inner.isCurrent(stage, at: index, commit: commit, dependencies: dependencies)
        }
        return plan.isDeterminedByDigest && stage.labels[StageLabel.commitName] == .text(commit)
    }

    package func isAncestor(_ question: AncestryQuestion) async throws -> Bool { try await inner.isAncestor(question) }
}
