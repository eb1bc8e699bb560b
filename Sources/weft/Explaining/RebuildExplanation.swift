// Why a stage is rebuilt: its inputs now beside those of the last build, down to where the difference begins.
import BuildDriver
import Digests
import Projects
import Reports
import Solver
import Stages

struct RebuildExplanation {
    let image: PreviewedImage
    let memory: ImageMemory?
    let repo: String
    let mask: SecretMask

    /// Stages below that are shown as causes.
    private static let causesMax = 8

    /// Nil when the image has no stage of that name.
    func stage(_ title: String) -> ExplainedRebuild? {
        guard let number = image.titles.firstIndex(of: title) else { return nil }
        let stages = image.solved.stages
        guard !stages[number].collectsSteps else {
            return explained(
                title, text: "", shown: image.dockerfilePath, stages[number].title.place, outcome(number, stages),
                image.solved.inputs(number))
        }
        var result = explained(number, stages)
        result.below = causes(of: number, stages)
        return result
    }

    private func explained(_ number: Int, _ stages: [Stage]) -> ExplainedRebuild {
        let title = stages[number].title
        return explained(
            image.titles[number], text: title.text, shown: title.text, title.place, outcome(number, stages),
            image.solved.inputs(number))
    }

    private func explained(
        _ title: String, text: String, shown: String, _ place: String, _ outcome: ExplainedOutcome,
        _ inputs: DigestInputs?
    ) -> ExplainedRebuild {
        let present = Set(image.solved.stages.map(\.title.text))
        let before = memory?.stage(title, text: text, present: present)
        let old = before?.digestInputs
        var result = ExplainedRebuild(
            stage: title, text: mask.masked(shown), place: place, outcome: outcome.json, comparison: .unnamed)
        result.outcomeText = outcome.text
        result.digest = inputs?.digest.hex
        result.oldDigest = old?.digest.hex
        result.oldStage = before.flatMap { $0.stage == title ? nil : $0.stage }
        result.oldCommit = memory.flatMap { $0.commit.isEmpty ? nil : $0.commit }
        guard let inputs else { return result }
        guard let old else {
            result.comparison = memory?.hasInstructions == true ? .new : .unknown
            return result
        }
        result.comparison = inputs.digest == old.digest ? .same : .changed
        result.changes = inputs.bounded.changes(since: old).map(change)
        return result
    }

    private func change(_ change: InputChange) -> ExplainedChange {
        switch change {
        case .added(let input):
            ExplainedChange(kind: .added, label: input.label, old: [], new: input.words.map(mask.masked))
        case .removed(let input):
            ExplainedChange(kind: .removed, label: input.label, old: input.words.map(mask.masked), new: [])
        case .changed(let label, let old, let new):
            ExplainedChange(kind: .changed, label: label, old: old.map(mask.masked), new: new.map(mask.masked))
        case .reordered: ExplainedChange(kind: .reordered, label: "", old: [], new: [])
        }
    }

    // MARK: Causes

    /// Stages below whose own inputs changed, and not only the digests of what they are built on; the nearest first.
    private func causes(of number: Int, _ stages: [Stage]) -> [ExplainedRebuild] {
        var causes: [ExplainedRebuild] = []
        var seen: Set<Int> = [number]
        var open = stages[number].inputNumbers[...]
        while let below = open.popFirst(), causes.count < Self.causesMax {
            guard seen.insert(below).inserted, stages[below].publicity != .base else { continue }
            let result = explained(below, stages)
            guard result.comparison != .same else { continue }
            let isOwn = result.changes.contains { !stages[below].referenceLabels.contains($0.label) }
            if isOwn || result.comparison == .new { causes.append(result) }
            open += stages[below].inputNumbers
        }
        return causes
    }

    // MARK: Outcomes

    private func outcome(_ number: Int, _ stages: [Stage]) -> ExplainedOutcome {
        if let whole = image.whole, number <= whole {
            if case .reused(let id) = image.fates[whole] {
                return number == whole ? .inRepo("\(repo):\(id)") : .imageInRepo("\(repo):\(id)")
            }
            if let other = image.sameAs { return .sameImage(other) }
        }
        if image.solved.hasOnlyOtherVariants(number) { return .otherVariant }
        if number == image.whole { return .imageMissing }
        switch image.fates[number] {
        case .base: return .base
        case .reused(let id): return .inRepo("\(repo):\(id)")
        case .remembered: return .cached
        case .run: return image.image.staged ? .notInRepo : .notCached
        case .config: return .configOnly
        case .same(let index): return .sameStage("\(index)")
        case .unneeded: return .unneeded
        case .unnamed:
            guard let other = image.solved.waitsFor(number) else { return .waits("another stage") }
            return .waits("the result of \(image.titles[other])")
        }
    }
}

extension Stage {
    fileprivate var inputNumbers: [Int] { (parent.map { [$0.number] } ?? []) + sources.map(\.number) }

    /// Inputs that only say what another stage is called.
    fileprivate var referenceLabels: Set<String> {
        let named = rule.inputs.filter { input in
            input.words.contains { word in
                if case .text = word { false } else { true }
            }
        }
        return Set(named.map(\.label) + ["built on", "base"])
    }
}
