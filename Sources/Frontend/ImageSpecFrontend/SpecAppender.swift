// A frontend that puts the stage of `imageSpec` and `compression` on top of the images of another frontend.
package import Digests
package import Images
import Projects
package import Solver
package import Stages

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
    private let ends = ImageEnds()

    package init(_ inner: any Frontend, specs: ImageSpecs, configs: Configs) {
        self.inner = inner
        self.specs = specs
        self.configs = configs
    }

    package func expand(_ request: ExpansionRequest) async throws -> Expansion {
        guard let added = specs.lastStages[request.image] else { return try await inner.expand(request) }
        let index = StageIndex(image: request.image, number: request.stages.count)
        let isInners = request.deferred.map { $0.rule.keyword != added.name } ?? false
        guard !isInners, let last = ends.last(before: request) else {
            return try await expandInner(request, as: added.formBelow)
        }
        guard let below = request.chosen[last.number] else { return Expansion(stages: [], next: .needs([last])) }
        var changes: [ConfigChange] = []
        if request.deferred != nil, let plan = added.plan, case .read(let read) = configs {
            changes = try plan.changes(of: await read(below.id))
        }
        var stage = added.stage(on: request.stages[last.number], at: last, chosen: below, changes: changes)
        stage.isDeferred = request.deferred == nil
        return Expansion(stages: [stage], next: .done(last: index))
    }

    package func earlySteps(_ request: EarlyRequest) async -> EarlySteps? { await inner.earlySteps(request) }

    private func expandInner(_ request: ExpansionRequest, as form: StageForm) async throws -> Expansion {
        var expansion = try await inner.expand(request)
        for number in expansion.stages.indices { expansion.stages[number].form = form }
        return ends.postpone(expansion, of: request)
    }

    /// The added stage has the commit of the stage below, so werf.yaml at that commit says nothing about it. One
    /// without a record is reused where it has the chosen stage's commit and its digest leaves no doubt about its spec.
    package func isCurrent(
        _ stage: Stage, at index: StageIndex, commit: String, dependencies: [PublishedStage]
    ) async -> Bool {
        guard let added = specs.lastStages[index.image], stage.rule.keyword == added.name else {
            return await inner.isCurrent(stage, at: index, commit: commit, dependencies: dependencies)
        }
        return added.plan?.isDeterminedByDigest != false && stage.labels[StageLabel.commitName] == .text(commit)
    }

    package func isAncestor(_ question: AncestryQuestion) async throws -> Bool { try await inner.isAncestor(question) }
}
