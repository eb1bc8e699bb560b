// The stages of one image as a build, or a dry run, left them: digests, their inputs, and what was decided.
package import Digests
import Reports
package import Stages

/// What a build decided about a stage.
package enum StageResolution: Hashable, Sendable {
    /// An image of a registry.
    case base
    /// A cache hit in the repo.
    case reused(StageID)
    /// A cache hit in a node's step cache.
    case remembered
    /// Its layer has to be built.
    case run
    /// It has no layer of its own to build.
    case config
    /// Another stage of the build has the same key, and is built for both.
    case same(StageIndex)
    /// What needs it is cached.
    case unneeded
    /// Its digest depends on a stage that is not built.
    case unnamed
}

package struct SolvedImage: Sendable {
    let state: ImageState
    let repos: RepoKnowledge

    /// Its place in the request.
    package var number: Int { state.number }
    /// Empty while a dependency is missing.
    package var stages: [Stage] { state.stages }
    /// Nil unless the whole image is in the repo.
    package var published: PublishedStage? { state.published }
    /// The image's tag, or the key of one that is only returned; nil unless it is done.
    package var resultName: String? { state.published?.id.description ?? state.finished?.key.hex }

    /// Nil for a base, and while it depends on a stage that is not built.
    package func digest(_ number: Int) -> StageDigest? { state.states[number].digest }

    /// The inner nil: the step changed no file. The outer one: the build neither ran it nor found it.
    package func layer(_ number: Int, among images: [SolvedImage]) -> LayerID?? {
        switch state.states[number].fate {
        case .remembered(let layer): .some(layer)
        case .made: state.states[number].result.map(\.layer)
        case .follows(let maker): images[maker.image].layer(maker.number, among: images)
        case .unknown, .reused, .given: nil
        }
    }

    /// The record of the result that the build used. Where `layer` is unknown, that of the result that later steps were
    /// built with.
    package func stepRecord(_ number: Int, among images: [SolvedImage]) -> StepRecord? {
        state.stepRecord(number) { images[$0].state }
    }

    /// Whether some cache has a result under the step's key. Above a step that runs, only the executor looks at that.
    package func hasCachedResult(_ number: Int) -> Bool {
        guard let digest = digest(number), !state.states[number].bypassesCache else { return false }
        return state.cachedSteps?.contains { $0.key == digest && $0.isAvailable } ?? false
    }

    package func inputs(_ number: Int) -> DigestInputs? {
        digest(number).map { state.namer.inputs(stages[number].rule, of: $0) }
    }

    /// Of the publication that was chosen or made for the stage.
    package func record(_ number: Int) -> InputRecord? {
        state.states[number].published.flatMap { InputRecord(labels: $0.labels, of: $0.id.digest) }
    }

    /// The first stage whose digest or tag is missing from this one's digest.
    package func waitsFor(_ number: Int) -> Int? {
        state.namer.waiting.first { $0.stage.number == number }?.for.number
    }

    /// Whether the build had to build the stage, and no node found its result by content either.
    package func isMiss(_ number: Int) -> Bool {
        guard case .made = state.states[number].fate else { return false }
        return state.states[number].result?.isCached != true
    }

    package func hasResult(_ number: Int) -> Bool {
        state.states[number].result != nil || state.states[number].published != nil
    }

    /// Of a stage that is built.
    func miss(_ number: Int) -> CacheMiss {
        if stages[number].rerunAt != nil { return .lostSnapshot }
        if stages[number].ignoresCache { return .ignored }
        var inputs = stages[number].work.needsNothingBelow ? stages[number].sources : stages[number].inputs
        while let input = inputs.popLast()?.number {
            switch state.states[input].fate {
            case .made, .follows:
                if state.states[input].result?.isCached != true { return .rebuiltInput(stages[input].title) }
            // A step that only changes the config.
            case .unknown: if let parent = stages[input].parent { inputs.append(parent) }
            case .reused, .remembered, .given: break
            }
        }
        let others = digest(number).map(repos.candidates) ?? []
        return others.contains { $0.id != state.states[number].id } ? .otherVariant : .absent
    }

    /// The stages whose digest the repo has, and whose selection rule took none. Above such a stage no candidate is read.
    package var otherVariants: Set<Int> {
        var found: Set<Int> = []
        for (number, stage) in stages.enumerated() where stage.publicity == .published {
            guard let digest = digest(number) else { continue }
            if case .reused = state.states[number].fate { continue }
            let isAbove = stage.inputs.contains { found.contains($0.number) }
            let hasOthers = repos.candidates(of: digest).contains { candidate in
                switch candidate.state {
                case .read: true
                case .unread: isAbove
                case .unusable: false
                }
            }
            if hasOthers { found.insert(number) }
        }
        return found
    }

    /// Of a stage that is built although the repo has its digest, when no candidate is of an ancestor: the candidates'
    /// commits that are none, the newest first. Empty in all other cases.
    package func foreignCommits(_ number: Int) -> [String] {
        guard let digest = digest(number), state.states[number].id == nil else { return [] }
        var commits: [String] = []
        for candidate in repos.candidates(of: digest).sorted(by: { $0.id > $1.id }) {
            guard case .read(let labels) = candidate.state,
                let questions = stages[number].selection.ancestryQuestions(about: labels)
            else { continue }
            if questions.allSatisfy({ repos.ancestry[$0] == true }) { return [] }
            guard let refuted = questions.first(where: { repos.ancestry[$0] == false }) else { continue }
            if !commits.contains(refuted.commit) { commits.append(refuted.commit) }
        }
        return commits
    }

    /// The labels with the commits that the image's git mappings are at.
    package var commitLabels: [String: String] {
        guard let last = stages.lastIndex(where: { !$0.selection.commits.isEmpty }),
            let labels = state.states[last].published?.labels
        else { return [:] }
        return stages[last].selection.commits.keys.reduce(into: [:]) { found, mapping in
            found.merge(MappingCommit(labels: labels, mapping: mapping)?.labels(of: mapping) ?? [:]) { $1 }
        }
    }

    package var fates: [StageResolution] {
        let used = usedStages
        return stages.indices.map { number in
            let stage = stages[number]
            if stage.publicity == .base { return .base }
            guard digest(number) != nil else { return .unnamed }
            guard stage.publicity == .published || used.contains(number) else { return .unneeded }
            switch state.states[number].fate {
            case .reused(let id): return .reused(id)
            case .follows(let maker) where stage.work.changesFiles || stage.collectsSteps: return .same(maker)
            case .remembered: return .remembered
            default: return stage.work.changesFiles ? .run : .config
            }
        }
    }

    /// The steps whose layers are in a stage that is built, or are read by a step that runs.
    private var usedStages: Set<Int> {
        var used: Set<Int> = []
        for number in stages.indices.reversed() {
            let stage = stages[number]
            switch state.states[number].fate {
            case .made where stage.collectsSteps: break
            case .remembered where used.contains(number):
                if let parent = stage.parent { used.insert(parent.number) }
                continue
            default: guard used.contains(number) else { continue }
            }
            used.formUnion(stage.inputs.map(\.number))
        }
        return used
    }

    /// `IMAGE/STAGE` of each stage, without the platform. Base images, which no log shows, all come as `FROM`.
    package var titles: [String] {
        var distinct = DistinctTitles()
        return stages.map { stage in
            var bare = stage.title
            bare.image = state.target.name(of: bare.image)
            return distinct.add(bare).description
        }
    }
}
