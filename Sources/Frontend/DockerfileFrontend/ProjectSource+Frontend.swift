// Gives the solver the stages of Dockerfile images.
import Digests
import DockerfileStages
import Projects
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
        let image = images.image(request.image)
        let arguments = arguments(of: image, request.dependencies)
        var stages: [Stage]
        var internalImages: [InternalImage] = []
        var last: StageIndex?
        if image.staged {
            let lowered = try await lower(image: request.image, arguments: arguments)
            (stages, internalImages, last) = (lowered.stages, lowered.internalImages, lowered.last)
        } else if let deferred = request.deferred {
            let lowered = try await lower(image: request.image, arguments: arguments)
            stages = lowered.stages + [Self.dockerfileStage(image, deferred.rule, on: lowered.last)]
        } else {
            stages = [Self.dockerfileStage(image, try await name(image: request.image, arguments: arguments), on: nil)]
        }
        let labels = StageLabel.service(
            project: publisher.project, builder: publisher.builder, commit: publisher.commit,
            dependencies: request.dependencies.map(\.id))
        for number in stages.indices where stages[number].publicity == .published { stages[number].labels = labels }
        return Expansion(
            stages: stages, next: .done(last: last ?? StageIndex(image: request.image, number: stages.count - 1)),
            internalImages: internalImages)
    }

    /// Asked only about stages with `Selection.inputs`.
    package func isCurrent(
        _ stage: Stage, at index: StageIndex, commit: String, dependencies: [PublishedStage]
    ) async -> Bool { true }

    /// - Parameter lastStep: nil for the deferred stage.
    private static func dockerfileStage(_ image: DockerfileImage, _ rule: NameRule, on lastStep: StageIndex?) -> Stage {
        let title = StageTitle(
            image: image.name, name: "dockerfile", text: image.dockerfile, place: image.location.description)
        var stage = Stage(title: title, publicity: .published, parent: lastStep, work: .collect, rule: rule)
        stage.isDeferred = lastStep == nil
        return stage
    }

    /// What dependencies give to build arguments (WerfYaml.md#dependencies).
    func arguments(of image: DockerfileImage, _ dependencies: [PublishedStage]) -> [String: String] {
        var arguments: [String: String] = [:]
        for (dependency, stage) in zip(image.dependencies, dependencies) {
            for item in dependency.imports {
                arguments[item.targetBuildArg] =
                    switch item.type {
                    case .imageName: stage.facts.name
                    case .imageTag: stage.facts.tag
                    case .imageRepo: publisher.repo
                    case .imageID: stage.facts.imageID.description
                    case .imageDigest: stage.facts.manifestDigest?.description ?? ""
                    }
            }
        }
        return arguments
    }
}
