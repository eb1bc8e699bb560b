// One platform of an image by Docker's rules: its steps, or what can be said of it without files.

import BuildInputs
package import DockerfileStages
import Fetching
import Images
import Projects
import Reports
import Solver
package import Stages

package struct DockerImageSource: Sendable {
    package struct Survey: Sendable {
        package let report: CheckReport
        /// The image's stages, without meaningful keys, and its parameters; or why it can't be built.
        package let result: Result<(stages: [Stage], parameters: TargetParameters), any Error>
    }

    private let source: ProjectSource
    private let docker: any DockerBuildInputs
    private let number: Int
    private let recipe: ImageRecipe

    private var inputs: InputTable { source.images.inputs }

    /// Nil for an image of a werf.yaml.
    package init?(_ source: ProjectSource, image: Int) throws {
        guard let docker = source.docker else { return nil }
        self.source = source
        self.docker = docker
        number = image
        recipe = try source.recipe(image, [:])
    }

    /// Bases and downloads are resolved in every build, since the image's key depends on them.
    func expansion() async throws -> Expansion {
        let bases = try await source.bases(of: recipe, image: number)
        let report = try await check(recipe, bases)
        if let problem = report.optionsError { docker.report(.warning(problem)) }
        docker.report(report.findings)
        if let failure = report.failure { throw failure }
        let lowered = try await source.lower(requestInputs(bases), bases, image: number)
        try await noteMaterials(of: lowered, bases)
        if docker.hasMaximalProvenance {
            docker.note(lowered, parameters: try? TargetParameters(recipe, bases: bases), target: recipe.platform)
        }
        return Expansion(
            stages: completed(lowered), next: .done(last: StageIndex(image: number, number: lowered.stages.count)))
    }

    /// Reads the configs of the bases, and no file but the ignore file.
    package func survey(ofAllStages: Bool) async throws -> Survey {
        var recipe = recipe
        recipe.image.docker?.scanner = nil
        var covered = recipe
        covered.needsAllStages = ofAllStages
        let bases: [BaseName: BaseImage]
        do { bases = try await source.bases(of: covered, image: number) } catch  where !(error is CancellationError) {
            return Survey(report: CheckReport(recipe, bases: nil), result: .failure(error))
        }
        let result = Result {
            let lowered = try DockerfileLowering.survey(covered, bases: bases)
            // A stage for another system is no error while the target does not need it.
            try (ofAllStages ? DockerfileLowering.survey(recipe, bases: bases) : lowered).checkSystems()
            return (stages: completed(lowered), parameters: try TargetParameters(recipe, bases: bases))
        }
        return Survey(report: try await check(covered, bases), result: result)
    }

    private func completed(_ lowered: LoweredImage) -> [Stage] {
        let labels = recipe.image.docker?.labels ?? [:]
        return lowered.stages + [
            lowered.dockerImage(titled: ProjectSource.title(recipe.image), for: recipe.platform, labels: labels)
        ]
    }

    private func check(_ recipe: ImageRecipe, _ bases: [BaseName: BaseImage]) async throws -> CheckReport {
        var report = CheckReport(recipe, bases: bases)
        if report.needsIgnorePatterns { report.check(ignoring: try await docker.ignorePatterns()) }
        return report
    }

    /// Gets the contexts, secrets and agents that the steps read. Only the bases tell which: their variables and ONBUILD count.
    private func requestInputs(_ bases: [BaseName: BaseImage]) async throws -> ImageRecipe {
        let survey = try DockerfileLowering.survey(recipe, bases: bases)
        try survey.checkSystems()
        for stage in survey.stages {
            for case .directory(let name, _) in stage.work.contextKeys {
                if let spec = try await docker.directory(ofContext: name) { inputs.add(spec, as: name) }
            }
        }
        guard let caller = inputs.requested?.caller else { return recipe }
        let files = survey.stages.flatMap { stage in stage.work.remoteFiles.map { ($0.url, stage.title.place) } }
        for (address, place) in files + survey.repositories.map({ ($0.source.url, $0.place) }) {
            do { try caller.checkFetch(of: address) } catch { throw BuildingError("\(place): \(error)") }
        }
        let tokens =
            survey.repositories.flatMap { RepositoryAddress.tokenSecrets(of: $0.source.url) }
            + files.flatMap { RemoteFiles.secretIDs(of: $0.0) }
        let granted = try await inputs.request(for: survey.stages.map(\.work), tokens: tokens, of: number)
        var recipe = recipe
        // Lowering asks only which secrets exist.
        recipe.image.secrets = granted?.secrets.map { Secret(id: $0, source: .value("")) } ?? []
        recipe.image.docker?.ssh = granted?.sshAgents.map { SSHSource(id: $0, paths: [$0]) } ?? []
        return recipe
    }

    private func noteMaterials(of lowered: LoweredImage, _ bases: [BaseName: BaseImage]) async throws {
        let target = recipe.platform
        for (name, base) in bases.sorted(by: { $0.key.name < $1.key.name }) where !name.isLink {
            let stage = lowered.stages.first {
                if case .base(let own) = $0.work { own.reference == base.reference } else { false }
            }
            let platform = name.platform ?? target
            let digest = try await source.bases.rootDigest(named: name.name, for: platform)
            docker.note(.image(base.reference, platform, digest), target: target)
            let pinned = "\(base.reference)" + (base.reference.digest == nil ? "@\(digest)" : "")
            let position = stage?.title.position ?? ""
            docker.report(
                .baseResolved(
                    line: "[\(position.isEmpty ? "internal" : position)] FROM \(pinned)", subject: "\(base.reference)"))
        }
        for file in lowered.stages.flatMap(\.work.remoteFiles) {
            guard let digest = file.content else { continue }
            docker.note(.download(address: RemoteText.withoutCredentials(file.url), digest), target: target)
        }
        for repository in lowered.repositories.map(\.source) {
            docker.note(repository.material(at: inputs.commit(of: repository)), target: target)
        }
    }
}
