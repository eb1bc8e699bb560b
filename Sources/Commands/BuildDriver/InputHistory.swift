// Compares the inputs of a build's digests with those of the last build, and keeps them for `weft explain`.
import BlobStore
import BuildRecords
import Digests
import Projects
import Reports
import Solver
import Stages

struct InputHistory {
    let opened: OpenedProject
    let environment: BuildEnvironment

    /// Tells the build's record which inputs changed since this host's last build. Only their labels: values may be secret.
    func explainMisses(_ outcome: BuildOutcome, _ images: [ImageRequest]) {
        guard let recorder = environment.recordTap.current else { return }
        for (request, solved) in zip(images, outcome.images) {
            let misses = solved.ownMisses
            guard !misses.isEmpty,
                let last = try? BuildMemory(root: environment.store.root, project: opened.project.name).read(
                    request.memoryName)
            else { continue }
            let (titles, texts) = (solved.titles, Set(solved.stages.map(\.title.text)))
            for number in misses {
                let stage = solved.stages[number]
                let before = last.stage(
                    titles[number], text: stage.collectsSteps ? "" : stage.title.text, present: texts)
                guard let old = before?.digestInputs, let changes = solved.inputs(number)?.bounded.changes(since: old),
                    !changes.isEmpty
                else { continue }
                let labels = Set(changes.map(\.label)).sorted().joined(separator: ", ")
                recorder.explainMiss(of: stage.title, "changed since \(last.commit.prefix(8)): \(labels)")
            }
        }
    }

    /// A build is done whether or not this works.
    func remember(_ outcome: BuildOutcome, _ images: [ImageRequest]) {
        guard outcome.failure == nil else { return }
        do {
            let memory = try BuildMemory(root: environment.store.root, project: opened.project.name)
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
                try memory.write(ImageMemory(image: name, commit: opened.commit, solved: solved))
            }
            if tags != before { try memory.write(tags) }
        } catch {
            environment.report(.detail("cannot save the digest inputs for weft explain: \(error)"))
        }
    }
}
