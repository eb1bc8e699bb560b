// Numbers the steps of a Dockerfile stage as BuildKit does: `build 2/4`.

import Dockerfiles
import Projects

struct StepCounter {
    private static let counted: Set<Keyword> = [.run, .copy, .add, .workdir]

    /// Nil for an image of a werf.yaml, whose steps have werf's names.
    private let prefix: String?
    private let total: Int
    private var number: Int

    /// FROM is the first step, unless it names scratch or another stage.
    init(of index: Int, in lowering: DockerfileLowering) throws {
        let stages = lowering.recipe.dockerfile.stages
        prefix = lowering.recipe.image.docker.map { _ in stages.count == 1 ? "" : stages[index].displayName + " " }
        number = try lowering.baseName(of: index) != nil || lowering.references.baseDirectories[index] != nil ? 1 : 0
        total = try number + lowering.instructions(of: index).count { Self.counted.contains($0.instruction.keyword) }
    }

    mutating func count(_ instruction: Instruction) { if Self.counted.contains(instruction.keyword) { number += 1 } }

    /// `StageTitle.position` of the step that was counted last.
    var position: String { prefix.map { "\($0)\(number)/\(total)" } ?? "" }
}

extension BuildStage {
    var displayName: String { name ?? "stage-\(index)" }
}
