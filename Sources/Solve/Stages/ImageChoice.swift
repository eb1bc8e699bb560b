// Applies `StepChoice` to all steps of an image, whose results depend on each other's layers.
package import Digests
import Images

/// The choice picks one consistent set of cached results for an image. A cached `COPY --from` is a hit without the
/// layers of the stage that it read, so it could hide a refresh in that stage. This type guarantees that it does not:
/// once any step of a stage is known to be refreshed, a reader's record counts only if current records add up to the
/// very layers that it read.
package struct ImageChoice: Sendable {
    /// An option is a candidate on one of the chains that can lie below its step.
    private struct Option {
        let candidate: StepCandidate
        let below: BlobDigest?
        let chain: BlobDigest?
    }

    private struct Step {
        var choice = StepChoice([])
        var options: [Option] = []
        /// The chains that current records give for the stage.
        var chains: [BlobDigest?] = []
        /// The latest known refresh of the stage, or of any stage that it depends on.
        var latestRefresh: Int64 = 0
        /// The chain that the chosen record of a later step was built on or read.
        var wanted: BlobDigest??
        /// A refresh that a later step's record shows, and that the stage's own records lack.
        var impliedRefresh: Int64 = 0
    }

    /// Linked copies fit every chain, so each can double their number.
    private static let optionsMax = 32

    private let stages: [Stage]
    private var steps: [Step] = []

    /// - Parameter digests: by stage, the key of a step that changes files, and nil for any other stage.
    package init(_ stages: [Stage], digests: [StageDigest?], candidates: [StepCandidate]) {
        self.stages = stages
        let byKey = Dictionary(grouping: candidates, by: \.key)
        for (stage, digest) in zip(stages, digests) {
            let own = digest.flatMap { byKey[$0] } ?? []
            let related = Set(own.flatMap(\.record.keys)).flatMap { byKey[$0] ?? [] }
            steps.append(step(stage, StepChoice(own, related: related)))
        }
        for number in stages.indices.reversed() { prefer(number) }
    }

    /// What is known of the step's refreshes, for the request that runs it.
    package func choice(of number: Int) -> StepChoice { steps[number].choice }

    /// The record that later steps of the image were most likely built with. Its layer may be unavailable.
    package func preferred(_ number: Int) -> StepCandidate? { steps[number].options.first?.candidate }

    /// The best candidate on the layers that the build has chosen so far. The step is a cache hit if that is available.
    package func best(_ number: Int, on chains: LayerChains) -> StepCandidate? {
        (steps[number].options.map(\.candidate) + steps[number].choice.ranked).first {
            chains.fits($0.record) && hasCurrentSources($0.record, of: stages[number])
        }
    }

    private func step(_ stage: Stage, _ choice: StepChoice) -> Step {
        var step = Step(choice: choice)
        step.latestRefresh = stage.inputs.map { steps[$0.number].latestRefresh }.reduce(choice.refreshedAt, max)
        let below = stage.parent.map { steps[$0.number].chains } ?? [nil]
        if case .base(let base) = stage.work {
            step.chains = [.chain(base.config.diffIDs)]
        } else if !stage.work.changesFiles {
            step.chains = below
        }
        for candidate in choice.ranked where hasCurrentSources(candidate.record, of: stage) {
            for chain in below where candidate.record.base.matches(chain) && step.options.count < Self.optionsMax {
                let result = candidate.record.layer.map { BlobDigest.chain($0.diffID, on: chain) } ?? chain
                guard !step.options.contains(where: { $0.chain == result && $0.candidate.hasInputs(of: candidate) })
                else { continue }
                step.options.append(Option(candidate: candidate, below: chain, chain: result))
                if !step.chains.contains(result) { step.chains.append(result) }
            }
        }
        return step
    }

    private func hasCurrentSources(_ record: StepRecord, of stage: Stage) -> Bool {
        zip(record.sources, stage.work.sourceStages).allSatisfy { chain, source in
            steps[source.number].latestRefresh == 0 || steps[source.number].chains.contains(chain)
        }
    }

    /// Puts first the option that later steps want, and passes its needs on. Later steps must have had their turn.
    private mutating func prefer(_ number: Int) {
        let stage = stages[number]
        var step = steps[number]
        if step.impliedRefresh > step.choice.refreshedAt {
            step.choice = StepChoice(step.choice.ranked, floor: step.impliedRefresh)
            step.options = step.options.filter { [current = step.choice.ranked] in current.contains($0.candidate) }
        }
        // The build's own class beats a reused one, also where later steps are cached on that.
        let wanted = step.options.firstIndex {
            step.wanted == .some($0.chain) && $0.candidate.isReused == step.options[0].candidate.isReused
        }
        if let wanted { step.options.insert(step.options.remove(at: wanted), at: 0) }
        steps[number] = step
        for input in stage.inputs { imply(step.impliedRefresh, for: input) }
        let below: BlobDigest?? = stage.work.changesFiles ? step.options.first.map(\.below) : step.wanted
        if let parent = stage.parent, let below { want(below, of: parent) }
        let records = step.choice.ranked.map(\.record)
        for (index, source) in stage.work.sourceStages.enumerated() {
            if let record = step.options.first?.candidate.record, index < record.sources.count {
                want(record.sources[index], of: source)
            }
            // The step was refreshed later than its source, and read other layers than the source's records give. So the
            // source may have been refreshed with it, on a host or in a cache that is out of reach.
            let known = steps[source.number]
            let isExplained = records.contains { index < $0.sources.count && known.chains.contains($0.sources[index]) }
            if !isExplained, step.choice.refreshedAt > known.latestRefresh {
                imply(step.choice.refreshedAt, for: source)
            }
        }
    }

    private mutating func want(_ chain: BlobDigest?, of stage: StageIndex) {
        if case .none = steps[stage.number].wanted { steps[stage.number].wanted = .some(chain) }
    }

    private mutating func imply(_ refresh: Int64, for stage: StageIndex) {
        steps[stage.number].impliedRefresh = max(steps[stage.number].impliedRefresh, refresh)
    }
}

extension StepCandidate {
    fileprivate func hasInputs(of other: StepCandidate) -> Bool {
        record.base == other.record.base && record.sources == other.record.sources
    }
}
