// Gives the solver the stages of Dockerfile images.
import BuildInputs
import Digests
import DockerfileStages
package import Projects
import Reports
package import Solver
package import Stages

/// Who publishes, and where: it goes into labels and into the arguments that dependencies give.
package struct PublisherInfo: Sendable {
    package let project: String
    /// `weft-VERSION`.
    package let builder: String
    /// Empty outside git.
    package let commit: String
    package let repo: String

    package init(project: String, builder: String, commit: String, repo: String) {
        self.project = project
        self.builder = builder
        self.commit = commit
        self.repo = repo
    }
}

extension ProjectSource: Frontend {
    /// An unstaged image is one published stage, whose steps are only lowered on a cache miss.
    package func expand(_ request: ExpansionRequest) async throws -> Expansion {
        if let image = try DockerImageSource(self, image: request.image) { return try await image.expansion() }
        let recipe = try recipe(request.image, arguments(of: images.image(request.image), request.dependencies))
        var stages: [Stage]
        var internalImages: [InternalImage] = []
        var last: StageIndex?
        if recipe.image.staged {
            let lowered = try await lower(recipe, bases(of: recipe, image: request.image), image: request.image)
            stages = lowered.stages
            internalImages = lowered.internalImages
            last = lowered.last
        } else if let deferred = request.deferred {
            stages = try await steps(of: recipe, image: request.image, replacing: deferred)
        } else {
            // The steps of an image that is a cache hit are never lowered.
            if runsSteps { try StepNetwork.check(recipe, bases: [:]) }
            stages = [try deferredStage(of: recipe, image: request.image)]
        }
        let labels = StageLabel.service(
            project: publisher.project, builder: publisher.builder, commit: publisher.commit,
            dependencies: request.dependencies.map(\.id))
        for number in stages.indices where stages[number].publicity == .published { stages[number].labels = labels }
        return Expansion(
            stages: stages, next: .done(last: last ?? StageIndex(image: request.image, number: stages.count - 1)),
            internalImages: internalImages)
    }

    package func isCurrent(
        _ stage: Stage, at index: StageIndex, commit: String, dependencies: [PublishedStage]
    ) async -> Bool {
        // Nothing tells what a stage without a record was built from.
        guard let recordless else { return false }
        let image = index.image
        guard let recipe = try? recipe(image, arguments(of: images.image(image), dependencies)) else { return false }
        return await recordless.isCurrent(stage, of: image, recipe, in: images, commit: commit) {
            try await bases(of: recipe, image: image)
        }
    }

    package func addInputs(of request: ExpansionRequest, to anchor: inout AnchorInputs) throws {
        let recipe = try recipe(request.image, arguments(of: images.image(request.image), request.dependencies))
        try anchor.add(recipe, names: AnchorChecksums(image: images.context(of: request.image)))
    }

    /// Dockerfile stages record no commits of git mappings.
    package func isAncestor(_ question: AncestryQuestion) -> Bool { false }

    static func title(_ image: DockerfileImage) -> StageTitle {
        StageTitle(image: image.name, name: "dockerfile", text: image.dockerfile, place: image.location.description)
    }

    /// Asks no registry.
    private func deferredStage(of recipe: ImageRecipe, image: Int) throws -> Stage {
        let (rule, selection) = try name(recipe, of: image)
        var stage = Self.dockerfileStage(recipe.image, rule, on: nil)
        stage.selection = selection
        stage.ignoresCache = try DockerfileLowering.ignoresCache(recipe)
        return stage
    }

    /// The steps of an unstaged image, and its published stage on top of them.
    private func steps(of recipe: ImageRecipe, image: Int, replacing deferred: Stage) async throws -> [Stage] {
        let bases = try await bases(of: recipe, image: image)
        let lowered = try await lower(recipe, bases, image: image)
        var stage = Self.dockerfileStage(recipe.image, deferred.rule, on: lowered.last)
        stage.selection = try UnstagedRecord.selection(
            recipe, bases: bases, remoteContents: lowered.remoteContents, names: images.context(of: image))
        stage.selection.isRevised = lowered.stages.contains(where: \.selection.isRevised)
        for below in sequence(first: lowered.last, next: { lowered.stages[$0.number].parent }) {
            if case .base(let base) = lowered.stages[below.number].work { stage.selection.base = base.manifestDigest }
        }
        stage.ignoresCache = deferred.ignoresCache || lowered.stages.contains(where: \.ignoresCache)
        return lowered.stages + [stage]
    }

    /// - Parameter lastStep: nil for the deferred stage.
    private static func dockerfileStage(_ image: DockerfileImage, _ rule: DigestRule, on lastStep: StageIndex?) -> Stage
    {
        var stage = Stage(title: title(image), publicity: .published, parent: lastStep, work: .collect, rule: rule)
        stage.isDeferred = lastStep == nil
        return stage
    }

    /// What dependencies give to build arguments (WerfYaml.md#dependencies).
    func arguments(of image: DockerfileImage, _ dependencies: [PublishedStage]) -> [String: String] {
        var arguments: [String: String] = [:]
        for (dependency, stage) in zip(image.dependencies, dependencies) {
            for item in dependency.imports {
                arguments[item.targetBuildArg] = item.type.value(of: stage.facts, repo: publisher.repo)
            }
        }
        return arguments
    }
}
