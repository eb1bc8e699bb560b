// Why a stage is rebuilt: its inputs now beside those of the last build, down to where the difference begins.
import BuildDriver
import Digests
import Projects
import RebuildCauses
import Reports
import Solver
import Stages

struct RebuildExplanation {
    let image: PreviewedImage
    let memory: ImageInputs?
    let repo: String
    let mask: SecretMask

    /// Stages below that are shown as causes.
    private static let causesMax = 8

    /// The label of a change that only the input record shows.
    private static let recordLabel = "inputs outside werf's digest"

    /// Nil when the image has no stage of that name.
    func stage(_ title: String) -> ExplainedRebuild? {
        guard let number = image.titles.firstIndex(of: title) else { return nil }
        let stages = image.solved.stages
        var result = explained(number, stages)
        let causes = image.causes(upTo: number).map { ExplainedCause(stage: $0, cause: mask.masked($1)) }
        result.meshCauses = causes.isEmpty ? nil : causes
        if image.image.stapel != nil {
            result.below = stapelCauses(below: number, stages)
        } else if !stages[number].collectsSteps {
            result.below = self.causes(of: number, stages)
        } else if hasOtherRecord(number) {
            let steps = stages.indices.lazy.filter { stages[$0].publicity == .step }.map { explained($0, stages) }
            result.below = steps.first { [.changed, .new].contains($0.comparison) }.map { [$0] } ?? []
        }
        return result
    }

    /// The stage as the last build had it.
    private func remembered(_ number: Int) -> ImageInputs.Stage? {
        let stage = image.solved.stages[number]
        return memory?.stage(
            image.titles[number], text: stage.collectsSteps ? "" : stage.title.text,
            present: Set(image.solved.stages.map(\.title.text)))
    }

    /// Whether a published stage has the digest of the last build, and other inputs. Where that build's stage had no
    /// record, the repo tells.
    private func hasOtherRecord(_ number: Int) -> Bool {
        guard let inputs = image.solved.stages[number].selection.inputs, let before = remembered(number),
            before.digest == image.solved.digest(number)?.hex
        else { return false }
        return before.record.map { $0 != inputs.description } ?? image.otherVariants.contains(number)
    }

    private func explained(_ number: Int, _ stages: [Stage]) -> ExplainedRebuild {
        let stage = stages[number]
        let title = image.titles[number]
        let outcome = outcome(number, stages)
        let inputs = image.solved.inputs(number)
        let before = remembered(number)
        let old = before?.digestInputs
        var result = ExplainedRebuild(
            stage: title, text: mask.masked(stage.collectsSteps ? image.dockerfilePath : stage.title.text),
            place: stage.title.place, outcome: outcome.json, comparison: .unnamed)
        result.outcomeText = outcome.text
        result.digest = inputs?.digest.hex
        result.oldDigest = old?.digest.hex
        result.oldStage = before.flatMap { $0.stage == title ? nil : $0.stage }
        result.oldCommit = memory.flatMap { $0.commit.isEmpty ? nil : $0.commit }
        let missing = image.missingSources.filter { stage.collectsSteps || $0.key == number }.sorted { $0.key < $1.key }
        result.missingSources = missing.isEmpty ? nil : missing.flatMap(\.value).map(mask.masked)
        result.changedFiles = image.changedFiles(number)
        result.otherCommits = image.otherCommits(number)
        guard let inputs else { return result }
        guard let before, let old else {
            result.comparison = memory?.hasInstructions == true ? .new : .unknown
            return result
        }
        let isSame = inputs.digest == old.digest
        result.changes = inputs.bounded.changes(since: old).map(change)
        var hidden = isSame && image.image.stapel != nil ? inputs.bounded.differences(from: old).map(change) : []
        if isSame, hidden.isEmpty { hidden = changesOutsideDigest(number, since: before) }
        result.changes += hidden
        result.comparison = isSame && hidden.isEmpty ? .same : .changed
        return result
    }

    /// A step has no record, and its key leaves out the image config: the record is that of its `dockerfile` stage.
    private func changesOutsideDigest(_ number: Int, since before: ImageInputs.Stage) -> [ExplainedChange] {
        let stage = image.solved.stages[number]
        guard let owner = stage.publicity == .step ? image.whole : number, hasOtherRecord(owner) else { return [] }
        var changes: [ExplainedChange] = []
        if !stage.collectsSteps, before.text != stage.title.text {
            changes.append(change(.changed(label: "instruction", old: [before.text], new: [stage.title.text])))
        }
        if let inputs = stage.selection.inputs {
            changes.append(
                ExplainedChange(
                    kind: .changed, label: Self.recordLabel, old: before.record.map { [$0] } ?? [],
                    new: [inputs.description]))
        }
        return changes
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
            var inherited = stages[below].referenceLabels
            // A record includes those of the stages below it.
            if stages[below].inputNumbers.contains(where: hasOtherRecord) { inherited.insert(Self.recordLabel) }
            let isOwn = result.changes.contains { !inherited.contains($0.label) }
            if isOwn || result.comparison == .new { causes.append(result) }
            open += stages[below].inputNumbers
        }
        return causes
    }

    /// The lowest stage that is built, and those above it that have a reason of their own; the nearest first.
    private func stapelCauses(below number: Int, _ stages: [Stage]) -> [ExplainedRebuild] {
        let built = (0..<number).filter { if case .reused = image.fates[$0] { false } else { true } }
        let inherited = ["built on", "commits below", Self.recordLabel]
        return built.reversed().compactMap { below in
            let result = explained(below, stages)
            let isOwn = result.comparison == .new || result.changes.contains { !inherited.contains($0.label) }
            return isOwn || below == built.first ? result : nil
        }
    }

    // MARK: Outcomes

    private func outcome(_ number: Int, _ stages: [Stage]) -> ExplainedOutcome {
        if let whole = image.whole, number <= whole {
            if case .reused(let id) = image.fates[whole] {
                return number == whole ? .inRepo("\(repo):\(id)") : .imageInRepo("\(repo):\(id)")
            }
            if let other = image.sameAs { return .sameImage(other) }
        }
        if let commits = image.otherCommits(number) { return .otherCommits(commits) }
        if image.otherVariants.contains(number) { return .otherVariant }
        if number == image.whole { return .imageMissing }
        switch image.fates[number] {
        case .base: return .base
        case .reused(let id): return .inRepo("\(repo):\(id)")
        case .remembered: return .cached
        case .run: return image.image.dockerfile?.staged == false ? .notCached : .notInRepo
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
    fileprivate var inputNumbers: [Int] { inputs.map(\.number) }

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
