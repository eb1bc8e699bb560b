// Drawn images as a frontend gives them to the solver.
import Digests
import Projects
import Reports
package import Solver
package import Stages

extension DrawnImage {
    /// The build arguments that the images of `needs` give.
    package func arguments(from dependencies: [PublishedStage]) -> [String: String] {
        arguments(from: dependencies.map(\.facts))
    }

    func arguments(from dependencies: [StageFacts]) -> [String: String] {
        var arguments: [String: String] = [:]
        for (need, facts) in zip(needs, dependencies) {
            for item in need.imports {
                arguments[item.targetBuildArg] =
                    switch item.type {
                    case .imageName: facts.name
                    case .imageTag: facts.id.description
                    case .imageRepo: DrawnProject.repo
                    case .imageID: facts.imageID.description
                    case .imageDigest: facts.manifestDigest?.description ?? ""
                    }
            }
        }
        return arguments
    }

    /// Whether the answer to `request` is the deferred stage alone.
    package func defers(_ request: ExpansionRequest) -> Bool { !isStaged && request.deferred == nil }

    /// Of the record of each of its published stages; nil where they get none.
    func inputHash(isExpanded: Bool) -> BlobDigest? {
        guard writesRecords, let hiddenInput else { return nil }
        return BlobDigest(of: Array((hiddenInput + (isExpanded ? baseInput ?? "" : "")).utf8))
    }

    /// Of a published stage.
    func hasGit(_ number: Int) -> Bool { isStaged ? stages[number].hasGit : stages.contains(where: \.hasGit) }

    package func expansion(_ request: ExpansionRequest, base: BaseImage? = nil) -> Expansion {
        let arguments = arguments(from: request.dependencies)
        let lowered = defers(request) ? nil : lowered(image: request.image, arguments: arguments, base: base)
        var stages = lowered?.stages ?? []
        if !isStaged {
            let title = StageTitle(image: name, name: "dockerfile", text: "Dockerfile", place: "werf.yaml:1")
            var whole = Stage(
                title: title, publicity: .published, parent: lowered?.last, work: .collect, rule: rule(arguments))
            whole.isDeferred = lowered == nil
            stages.append(whole)
        }
        let labels = StageLabel.service(
            project: "shop", builder: "weft-1", commit: commit, dependencies: request.dependencies.map(\.id))
        let inputs = inputHash(isExpanded: lowered != nil)
        for number in stages.indices where stages[number].publicity != .base {
            stages[number].ignoresCache = ignoresCache
            guard stages[number].publicity == .published else { continue }
            stages[number].labels = labels
            stages[number].selection.inputs = inputs
            guard let head, hasGit(number) else { continue }
            stages[number].selection.commits = [Branches.mapping: head]
            stages[number].labels.merge(head.labels(of: Branches.mapping).mapValues(StageLabel.text)) { $1 }
        }
        return Expansion(
            stages: stages, next: .done(last: StageIndex(image: request.image, number: stages.count - 1)),
            internalImages: lowered?.internalImages ?? [])
    }
}
