// How the `imageSpec` stage is added to the stages of another frontend.
import Digests
import Images
import Projects
import Reports
import Solver
import Stages
import Testing

@testable import ImageSpecFrontend

/// Gives a deferred stage, and on a miss one step with the stage on top, as the Dockerfile frontend does.
private struct Below: Frontend {
    func expand(_ request: ExpansionRequest) -> Expansion {
        let title = StageTitle(image: "app", name: "dockerfile", text: "", place: "")
        let rule = DigestRule(platform: "linux/arm64", keyword: "dockerfile", inputs: [])
        var stage = Stage(title: title, publicity: .published, parent: nil, work: .collect, rule: rule)
        stage.labels = StageLabel.service(project: "shop", builder: "weft-1", commit: "head", dependencies: [])
        stage.isDeferred = request.deferred == nil
        stage.selection.inputs = BlobDigest(of: stage.isDeferred ? [0] : [1])
        let step = Stage(title: title, publicity: .step, parent: nil, work: .config, rule: rule)
        let stages = stage.isDeferred ? [stage] : [step, stage]
        return Expansion(stages: stages, next: .done(last: StageIndex(image: 0, number: stages.count - 1)))
    }

    func isCurrent(_ stage: Stage, at index: StageIndex, commit: String, dependencies: [PublishedStage]) -> Bool {
        commit == "good"
    }

    func isAncestor(_ question: AncestryQuestion) -> Bool { false }
}

@Suite struct `The imageSpec stage` {
    private struct ConfigWasRead: Error {}

    private static let id = StageID(digest: StageDigest(of: ["below"]), timestamp: 1_700_000_000_000)
    private let first = StageIndex(image: 0, number: 0)

    private func frontend(
        _ spec: String, isStaged: Bool = false, configs: SpecAppender.Configs = .read { _ in throw ConfigWasRead() }
    ) throws -> SpecAppender {
        let specs = try ImageSpecs(of: project(spec, isStaged: isStaged, version: .two).images, project: "shop")
        return SpecAppender(Below(), specs: specs, configs: configs)
    }

    private func published(inputs: UInt8?) -> PublishedStage {
        let facts = StageFacts(
            id: Self.id, name: "shop:\(Self.id)", imageID: BlobDigest(of: []), manifestDigest: nil, createdAt: 0,
            byteCount: 0, addedByteCount: nil, commit: "old")
        let record = inputs.map { InputRecord(digest: Self.id.digest, base: nil, inputs: BlobDigest(of: [$0])) }
        return PublishedStage(
            facts: facts, labels: record.map { [InputRecord.label: $0.text] } ?? [:])
    }

    /// Expands the image as the solver does, with a cache miss of the stage below or of the `imageSpec` stage.
    private func stage(
        _ frontend: SpecAppender, inputs: UInt8? = 1, missesBelow: Bool = false, misses: Bool = false
    ) async throws -> Stage {
        var below = try await frontend.expand(ExpansionRequest(image: 0))
        if missesBelow { below = try await frontend.expand(ExpansionRequest(image: 0, deferred: below.stages[0])) }
        let last = StageIndex(image: 0, number: below.stages.count - 1)
        #expect(below.next == .needs([last]))
        let chosen = [last.number: published(inputs: inputs)]
        var top = try await frontend.expand(ExpansionRequest(image: 0, stages: below.stages, chosen: chosen))
        if misses {
            top = try await frontend.expand(
                ExpansionRequest(image: 0, stages: below.stages, chosen: chosen, deferred: top.stages[0]))
        }
        #expect(top.next == .done(last: StageIndex(image: 0, number: last.number + 1)))
        #expect(top.stages.map(\.parent) == [last] && top.stages.map(\.rule.previous) == [last])
        #expect(top.stages.map(\.isDeferred) == [!misses])
        return top.stages[0]
    }

    @Test func `is looked up without reading a config`() async throws {
        let stage = try await stage(frontend("{author: me}"))
        #expect(stage.title.description == "app/imageSpec")
        #expect(stage.rule.platform == "linux/arm64")
    }

    @Test func `gets its changes from the config of the stage below on a miss`() async throws {
        let configs = SpecAppender.Configs.read { id in
            var image = ImageConfig(platform: host)
            image.config.environment["ID"] = id.description
            return image
        }
        let frontend = try frontend("{config: {env: {A: $ID}}}", configs: configs)
        let built = try await stage(frontend, misses: true)
        #expect(built.changes.contains(.environment(name: "A", value: Self.id.description)))
        #expect(try await built.selection == stage(frontend).selection)
    }

    @Test func `fails when that config can't be read, but not in a dry run`() async throws {
        await #expect(throws: ConfigWasRead.self) { try await stage(frontend("{}"), misses: true) }
        #expect(try await stage(frontend("{}", configs: .dryRun), misses: true).changes == [])
    }

    @Test(arguments: [1, nil] as [UInt8?])
    func `has a record that follows the chosen stage below, expanded or not`(inputs: UInt8?) async throws {
        let frontend = try frontend("{}")
        let selection = try await stage(frontend, inputs: inputs).selection
        #expect(try await stage(frontend, inputs: inputs, missesBelow: true).selection == selection)
        #expect(try await stage(frontend, inputs: 2).selection != selection)
    }

    @Test func `has the commit of the stage below and the service labels that the spec leaves`() async throws {
        var expected: [String: StageLabel] = [
            "werf": .text("shop"), "werf-stage-content-digest": .contentDigest, "werf.io/parent-stage-id": .parentID,
            "werf-project-repo-commit": .text("old"),
        ]
        #expect(try await stage(frontend("{config: {removeLabels: ['/.*/']}}")).labels == expected)
        #expect(try await stage(frontend("{config: {labels: {werf-version: x}}}")).labels == expected)
        expected["werf-version"] = .text("weft-1")
        #expect(try await stage(frontend("{}")).labels == expected)
    }

    @Test(arguments: [
        ("user: u, cmd: [run], env: {A: $B}, labels: {a: b}", true), ("cmd: [a, b]", false), ("cmd: []", false),
        ("entrypoint: [a b]", false), ("labels: {a: '%image%'}", false), ("removeEnv: [A]", false),
        ("removeLabels: [A]", false), ("removeVolumes: [A]", false), ("healthcheck: {}", false), ("expose: []", false),
    ])
    func `without a record is reused only where its digest leaves no doubt`(keys: String, isReused: Bool) async throws {
        let frontend = try frontend("{config: {\(keys)}}")
        let (stage, index) = (try await stage(frontend), StageIndex(image: 0, number: 1))
        #expect(await frontend.isCurrent(stage, at: index, commit: "old", dependencies: []) == isReused)
        #expect(await !frontend.isCurrent(stage, at: index, commit: "good", dependencies: []))
    }

    @Test func `leaves the other stages to their frontend`() async throws {
        let frontend = try frontend("{}")
        let below = try await frontend.expand(ExpansionRequest(image: 0)).stages[0]
        #expect(await frontend.isCurrent(below, at: first, commit: "good", dependencies: []))
        #expect(await !frontend.isCurrent(below, at: first, commit: "head", dependencies: []))
    }

    @Test(arguments: [("~", false), ("{}", true)])
    func `is not added without a spec or to a staged image of werf 2`(spec: String, isStaged: Bool) async throws {
        let expansion = try await frontend(spec, isStaged: isStaged).expand(ExpansionRequest(image: 0))
        #expect(expansion.next == .done(last: first))
        let specs = try ImageSpecs(of: project(spec, isStaged: isStaged, version: .two).images, project: "shop")
        #expect(specs.warnings.count == (isStaged ? 1 : 0))
    }

    @Test func `is added to a staged image of werf 3`() async throws {
        let specs = try ImageSpecs(of: project("{}", isStaged: true, version: .three).images, project: "shop")
        #expect(specs.warnings == [])
        #expect(try await stage(SpecAppender(Below(), specs: specs, configs: .dryRun)).title.name == "imageSpec")
    }

    @Test func `with annotations needs a registry`() throws {
        try ImageSpecs(of: project("{}").images, project: "shop").refuseAnnotations()
        let specs = try ImageSpecs(of: project("{manifest: {annotations: {a: b}}}").images, project: "shop")
        let error = try #require(throws: (any Error).self) { try specs.refuseAnnotations() }
        #expect("\(error)".hasPrefix("werf.yaml:7: imageSpec.manifest.annotations requires a registry."))
    }
}
