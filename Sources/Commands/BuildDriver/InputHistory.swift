// Keeps the inputs of a build's digests on this host, for `weft explain`.
import BlobStore
import ProjectLoading
import Projects
import RebuildCauses
import Reports
import Solver
import Stages

struct InputHistory {
    let opened: OpenedProject
    let environment: BuildEnvironment

    /// A build is done whether or not this works.
    func remember(_ outcome: BuildOutcome, _ images: [ImageRequest]) {
        guard outcome.failure == nil, opened.project.hasRepo else { return }
        do {
            let memory = try LastBuildInputs(
                root: environment.store.root, project: environment.repos.memoryName(of: opened.project))
            var tags = memory.tags()
            let before = tags
            for (request, solved) in zip(images, outcome.images) {
                guard let tag = solved.resultName else { continue }
                // A tag stands for one digest and one record; only the steps of an unstaged image may have been seen anew.
                let name = request.memoryName
                guard tags[name] != tag || solved.stages.contains(where: { $0.publicity == .step }) else {
                    continue
                }
                tags[name] = tag
                try memory.write(ImageInputs(image: name, commit: opened.commit, solved: solved))
            }
            if tags != before { try memory.write(tags) }
        } catch {
            environment.report(.detail("cannot save the digest inputs for weft explain: \(error)"))
        }
    }
}
