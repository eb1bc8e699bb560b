// Gives the solver the stages of Stapel images, one at a time: each digest depends on the stage that was chosen below.
import Digests
import Images
package import Projects
import Reports
package import Solver
package import Stages
import StapelStages
import Synchronization

package final class StapelSource: Frontend {
    /// By image number.
    private let images: [Int: StapelImage]
    private let byName: [String: StapelImage]
    private let settings: StapelSettings
    private let world: any StapelWorld
    private let opened = Mutex<[Int: [OpenMapping]]>([:])

    /// Throws for a mistake that would otherwise show when the image is nearly built.
    package init(images: [Int: StapelImage], settings: StapelSettings, world: any StapelWorld) throws(ConfigError) {
        for (_, image) in images.sorted(by: { $0.key < $1.key }) {
            _ = try image.docker?.changes(of: ContainerConfig())
            if image.werfVersion.refusesUnusedStageDependencies, let unused = image.unusedStageDependencies.first {
                throw unused
            }
        }
        self.images = images
        byName = Dictionary(images.values.map { ($0.name, $0) }) { first, _ in first }
        self.settings = settings
        self.world = world
    }

    private func expansion(for request: ExpansionRequest) async throws -> ImageExpansion {
        guard let image = images[request.image] else { preconditionFailure("image \(request.image) is not Stapel") }
        return ImageExpansion(
            image: image, request: request, mappings: try await mappings(of: request.image, image),
            declared: inheritedMounts(of: image), settings: settings, world: world)
    }

    package func expand(_ request: ExpansionRequest) async throws -> Expansion {
        let expansion = try await expansion(for: request)
        do {
            return try await expand(expansion)
        } catch let unusable as UnusableStage {
            if request.isCacheHit, let stage = request.deferred {
                let kinds = expansion.image.stageKinds.drop { $0.rawValue != stage.title.name }
                return answer([stage.built(by: StapelWork(), on: stage.parent)], kinds, request)
            }
            var earlier = ExpansionRequest(
                image: request.image, dependencies: request.dependencies,
                stages: Array(request.stages.prefix(unusable.number)),
                chosen: request.chosen.filter { $0.key < unusable.number })
            earlier.dependencyStages = request.dependencyStages
            var answer = try await expand(earlier)
            guard answer.replaces == nil else { return answer }
            answer.replaces = (unusable.number, unusable.reason)
            for number in answer.stages.indices {
                // At the current commit it needs no patch, so it can't be found unusable again.
                answer.stages[number].ignoresCache = true
                answer.stages[number].selection.requiresOwnCommits = true
            }
            return answer
        }
    }

    private func expand(_ expansion: ImageExpansion) async throws -> Expansion {
        let request = expansion.request
        var kinds = expansion.image.stageKinds[...]
        if let name = (request.deferred ?? request.stages.last)?.title.name {
            kinds = kinds.drop { $0.rawValue != name }
            guard request.deferred == nil else {
                // Above a miss all is built, so the patch is checked before an import is built in vain.
                if !request.isCacheHit, kinds.contains(where: \.bringsGitFiles) {
                    try await PatchReview(expansion)?.checkPatch()
                }
                var stages = try await expansion.build()
                if settings.isDryRun, let kind = kinds.first, let last = stages.indices.last {
                    stages[last].changedFiles = try await expansion.gitChanges.changedFiles(of: kind)
                }
                return answer(stages, kinds, request)
            }
            try await PatchReview(expansion)?.checkBuilder()
            kinds = kinds.dropFirst()
        }
        while let kind = kinds.first {
            if let draft = try await expansion.draft(kind) { return answer([expansion.stage(draft)], kinds, request) }
            kinds = kinds.dropFirst()
        }
        return answer([], kinds, request)
    }

    /// - Parameter kinds: from that of the last of `stages` on.
    private func answer(_ stages: [Stage], _ kinds: ArraySlice<StageKind>, _ request: ExpansionRequest) -> Expansion {
        let last = StageIndex(image: request.image, number: request.stages.count + stages.count - 1)
        // A cache hit with a patch is reviewed in the next call.
        let isReviewed = stages.last.map { $0.isDeferred && !$0.selection.commits.isEmpty } ?? false
        return Expansion(
            stages: stages, next: kinds.count > 1 || isReviewed || request.isCacheHit ? .after(last) : .done(last: last)
        )
    }

    package func addInputs(of request: ExpansionRequest, to anchor: inout AnchorInputs) async throws {
        let expansion = try await expansion(for: request)
        var checksums: [String] = []
        for mapping in expansion.mappings { checksums.append(try await mapping.files.anchorChecksum()) }
        let needs = expansion.neededImages
        anchor.add(expansion.image, latestID: try await expansion.latestID(), checksums: checksums) { name, type in
            type.value(of: expansion.published(name, needs).facts, repo: settings.repo)
        }
    }

    /// werf's stages have no record. They are reused as werf reuses them.
    package func isCurrent(
        _ stage: Stage, at index: StageIndex, commit: String, dependencies: [PublishedStage]
    ) async -> Bool { true }

    package func isAncestor(_ question: AncestryQuestion) async throws -> Bool {
        try await world.git.isAncestor(question)
    }

    /// Opened before the first stage, so that a mapping without files fails before anything is built.
    private func mappings(of number: Int, _ image: StapelImage) async throws -> [OpenMapping] {
        if let known = opened.withLock({ $0[number] }) { return known }
        var mappings: [OpenMapping] = []
        for mapping in image.git {
            mappings.append(
                OpenMapping(config: mapping, hash: mapping.parametersHash, files: try await world.git.open(mapping)))
        }
        opened.withLock { [mappings] in $0[number] = mappings }
        return mappings
    }

    /// Those of the Stapel images below it, the nearest first.
    private func inheritedMounts(of image: StapelImage) -> [StapelMount] {
        sequence(first: image) { [byName] in if case .image(let name) = $0.base { byName[name] } else { nil } }
            .dropFirst().flatMap(\.mounts)
    }
}

struct OpenMapping: Sendable {
    let config: GitMapping
    let hash: String
    let files: any MappedFiles
}
