// Answers `--call` for an opened Docker build. It runs no step.

import BuildDriver
import CommandSupport
import Digests
import DockerFlags
import DockerfileFrontend
import DockerfileStages
import Dockerfiles
import Images
import ProjectLoading
import Projects
import Publishing
import Sandbox
import Solver
import Stages
import Tasks

struct CallRunner {
    let session: BuildSession
    let dockerfile: DockerfileSource
    let hasTarget: Bool

    func answer(_ call: BuildCall) async throws -> CallAnswer {
        let file: Dockerfile
        do { file = try Dockerfile.parse(dockerfile.bytes, name: dockerfile.name) } catch {
            guard call == .check else { throw error }
            return CallAnswer([], error: error.description, in: dockerfile)
        }
        switch call {
        case .targets: return CallAnswer(targetsOf: file, in: dockerfile)
        case .plan: return try await plan()
        case .check: return try await survey(ofAllStages: !hasTarget, check)
        case .outline:
            return try await survey(ofAllStages: false) {
                CallAnswer(outline: try $0[0].result.get().parameters, notes: file.notes, in: dockerfile)
            }
        }
    }

    private func check(_ surveys: [DockerImageSource.Survey]) -> CallAnswer {
        var seen: Set<CheckFinding> = []
        let errors = surveys.lazy.compactMap { survey in
            if case .failure(let error) = survey.result { return "\(error)" }
            return survey.report.optionsError ?? survey.report.failure?.description
        }
        return CallAnswer(
            surveys.flatMap(\.report.findings).filter { seen.insert($0).inserted }, error: errors.first, in: dockerfile)
    }

    /// - Parameter answer: gets a survey for each platform.
    private func survey(ofAllStages: Bool, _ answer: ([DockerImageSource.Survey]) throws -> CallAnswer) async throws
        -> CallAnswer
    {
        let requests = try session.opened.requests(session.opened.project.images.map(\.name), only: nil)
        let frontend = try ImageSources(requests.map(\.image), of: session.opened, session.environment)
            .dockerfileFrontend(platforms: requests.platforms(builtOn: HostPlatforms.host), isDryRun: true)
        let images = try requests.indices.compactMap { try DockerImageSource(frontend, image: $0) }
        let surveys = try await session.environment.signals.cancelling {
            try await mapBounded(images, atOnce: 1) { try await $0.survey(ofAllStages: ofAllStages) }
        }
        var answer = try answer(surveys)
        for (survey, request) in zip(surveys, requests) {
            guard let stages = try? survey.result.get().stages else { continue }
            answer.images.append(try image(of: stages, for: request.target, key: nil) { _ in nil })
        }
        return answer
    }

    private func plan() async throws -> CallAnswer {
        let (reading, outcome) = try await session.plan([], expandsAll: false)
        if let failure = outcome.failure { throw UsageError(failure) }
        let pairs = zip(outcome.images, reading.images.map(\.target))
        var answer = CallAnswer(plans: pairs.map { PlatformPlan($0, for: $1.platform, causes: outcome.causes) })
        answer.images = try pairs.map { solved, target in
            try image(of: solved.stages, for: target, key: solved.digest(solved.stages.count - 1)) { number in
                guard solved.stages[number].work.changesFiles else { return nil }
                return solved.layer(number, among: outcome.images) ?? .unbuilt
            }
        }
        return answer
    }

    /// The image that a build would give to the targets that link to it.
    private func image(of stages: [Stage], for target: BuildTarget, key: StageDigest?, layer: (Int) -> LayerID?)
        throws
        -> FinishedImage
    {
        let chain = Array(sequence(first: stages.count - 1) { stages[$0].parent?.number }.reversed())
        var content = StageContent(root: .scratch)
        if case .base(let base) = stages[chain[0]].work {
            content = base.linked?.content ?? StageContent(root: .base(base))
        }
        for number in chain { content.add(layer: layer(number), of: stages[number]) }
        var order = AssemblyRequest(digest: key ?? StageDigest(of: []), content: content, platform: target.platform)
        order.linked = stages[chain[0]].linkedImage
        order.isPlatformExplicit = target.isPlatformExplicit
        return try ImageAssembler(store: session.environment.store, now: Clock.milliseconds).image(
            of: order, isDryRun: true)
    }
}
