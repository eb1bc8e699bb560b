// After a build: what its digests were made of is kept for `weft explain`.
import BlobStore
import Digests
import Projects
import Reports
import Solver
import Stages

extension BuildSession {
    /// A build is done whether or not this works.
    func remember(_ outcome: BuildOutcome, _ images: [ImageRequest]) {
        guard outcome.failure == nil, !flags.checkBuiltImages else { return }
        do {
            let memory = try BuildMemory(root: parts.store.root, project: opened.project.name)
            var digests = memory.digests()
            let before = digests
            for (request, solved) in zip(images, outcome.images) {
                guard let digest = solved.published?.id.digest.hex else { continue }
                // Inputs of equal digests are equal; only the steps of an unstaged image may have been seen anew.
                let name = request.image.name
                guard digests[name] != digest || solved.stages.contains(where: { $0.publicity == .step }) else {
                    continue
                }
                digests[name] = digest
                try memory.write(ImageMemory(image: name, commit: opened.commit, solved: solved))
            }
            if digests != before { try memory.write(digests) }
        } catch {
            parts.report(.detail("cannot save the digest inputs for weft explain: \(error)"))
        }
    }
}
