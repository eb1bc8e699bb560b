// Adds to the failure of a step what only the project's host knows about its cause.
import BuildInputs
import Solver
import Stages

extension BuildOutcome {
    /// A step sees the context alone, and can't tell that a source that it lacks is on the user's disk.
    mutating func addIgnoredSourceHint(_ inputs: InputTable) {
        guard let failure else { return }
        for image in images {
            for stage in image.stages where failure.contains(stage.title.place + ":") {
                let excluded = inputs.excludedSources(of: stage.work, image: image.number)
                if let source = excluded.first(where: {
                    failure.contains($0 + "\" not found") || failure.contains($0 + " does not exist")
                }) {
                    self.failure =
                        failure + "\n.dockerignore excludes \(source): remove its pattern, or add the line !\(source)"
                    return
                }
                guard let missing = try? inputs.missingSources(of: stage.work, image: image.number),
                    let hint = inputs.ignoredSourceHint(missing, image: image.number)
                else { continue }
                self.failure = failure + "\n" + hint
                return
            }
        }
    }
}
