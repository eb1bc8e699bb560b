// What `mode=max` adds to provenance: the steps, their source lines and their layers, in BuildKit's JSON for LLB.

import Digests
import DockerfileStages
import Dockerfiles
import Images
import Stages

/// The steps describe the build; BuildKit can't run them, as they lack the ops of contexts.
struct ProvenanceSteps {
    private let definition: BuildFacts.Definition
    /// The bases, and the stages that change files, by their numbers in the image.
    private var steps: [Int] = []
    /// By stage, the nearest step at or below it, as its place in `steps`.
    private var nearest: [Int?] = []

    private var stages: [Stage] { definition.steps.stages }

    init(_ definition: BuildFacts.Definition) {
        self.definition = definition
        // The scanner's steps come after the image's.
        for (number, stage) in stages.enumerated().prefix(definition.steps.last.number + 1) {
            let isStep = stage.publicity == .base || stage.work.changesFiles
            nearest.append(isStep ? steps.count : stage.parent.flatMap { nearest[$0.number] })
            if isStep { steps.append(number) }
        }
    }

    /// The ids of secrets and SSH agents, or nil if they cannot be listed. The lowering reports errors in the Dockerfile.
    var credentials: [String: CanonicalJSON]? {
        guard let parameters = definition.parameters else { return nil }
        return ["secrets": parameters.secrets, "ssh": parameters.agents].filter { !$1.isEmpty }.mapValues { list in
            .array(list.map { .sparse(["id": .text($0.name), "optional": .flag(!$0.isRequired)]) })
        }
    }

    var buildConfig: CanonicalJSON {
        let entries: [CanonicalJSON] = steps.enumerated().map { place, number in
            let stage = stages[number]
            let inputs = stage.inputs.compactMap { nearest[$0.number] }
            return .sparse([
                "id": .text("step\(place)"), "op": .object(["Op": .object(Self.operation(stage.work))]),
                "inputs": .texts(inputs.map { "step\($0):0" }),
            ])
        }
        return .object(["llbDefinition": .array(entries)])
    }

    /// - Parameter name: the file's name without a path of the host.
    func source(_ file: DockerfileSource, named name: String) -> CanonicalJSON {
        let instructions = file.locations
        var locations: [String: CanonicalJSON] = [:]
        for (place, number) in steps.enumerated() {
            let location = file.line(in: stages[number].title.place).flatMap { instructions[$0] }
            locations["step\(place)"] = location.map { .object(["locations": .array([$0.json])]) }
        }
        return .object([
            "locations": .object(locations), "infos": .array([DockerfileSource(name: name, bytes: file.bytes).json]),
        ])
    }

    /// For each step of the final stage, the blobs up to its own. The history tells which steps have made one.
    func layers(_ blobs: [Descriptor], of config: ImageConfig) -> CanonicalJSON? {
        guard !blobs.isEmpty, blobs.count == config.diffIDs.count else { return nil }
        var history = config.history[...]
        var blobs = blobs[...]
        var found = [String: CanonicalJSON]()
        for number in sequence(first: definition.steps.last.number, next: { stages[$0].parent?.number }) {
            if let place = nearest[number] { found["step\(place):0"] = .array([.array(blobs.map(\.json))]) }
            if stages[number].history != nil, history.popLast()?.isEmptyLayer == false { blobs = blobs.dropLast() }
            for case .history in stages[number].changes { history = history.dropLast() }
        }
        return .object(found)
    }

    private static func operation(_ work: StageWork) -> [String: CanonicalJSON] {
        func file(_ kind: String, _ actions: [[String: CanonicalJSON]]) -> [String: CanonicalJSON] {
            ["file": .object(["actions": .array(actions.map { .object(["Action": .object([kind: .object($0)])]) })])]
        }
        switch work {
        case .base(let base):
            let name = ImageReference(base.reference.repository, tag: base.reference.tag, digest: base.manifestDigest)
            let identifier =
                base.linked == nil
                ? "docker-image://\(name ?? base.reference)" : "linked-target://\(base.manifestDigest)"
            return ["source": .object(["identifier": .text(identifier)])]
        case .run(let run):
            let meta = CanonicalJSON.sparse([
                "args": .texts(run.arguments), "env": .texts(run.environment.filter { !RunWork.isProxy($0) }),
                "cwd": .text(run.workingDirectory),
                "user": .text(run.user),
            ])
            return ["exec": .object(["meta": meta])]
        case .copy(let copy):
            let sources =
                copy.patterns + copy.remoteFiles.map { ProvenanceNames.redacted($0.url) } + copy.inlineFiles.map(\.name)
            return file(
                "copy",
                (sources + copy.repositories.map { _ in "/" }).map {
                    ["src": .text($0), "dest": .text(copy.destination)]
                })
        case .makeDirectory(let path, _): return file("mkdir", [["path": .text(path), "makeParents": .flag(true)]])
        case .config, .collect, .stapel: return [:]
        }
    }
}
