// Looks a stage up in the repos: asks what its selection rule needs to know, each question once in a build.
import Digests
import Reports
import Scheduling
import Stages

/// What a build has learned about the stages in its repos.
struct RepoKnowledge: Sendable {
    enum Description: Sendable {
        /// `isCopied`: it is in the build's own repo, and not only in a secondary one.
        indirect case read(PublishedStage, isCopied: Bool)
        /// Deleted or broken: never chosen again.
        case unusable
    }

    enum Question: Hashable, Sendable {
        case description(StageID)
        case copy(StageID)
        case verdict(VerdictKey)
        case ancestry(AncestryQuestion)
    }

    /// The own repo first, then the secondary ones.
    var listings: [TagListing] = []
    var descriptions: [StageID: Description] = [:]
    var verdicts: [VerdictKey: Bool] = [:]
    var ancestry: [AncestryQuestion: Bool] = [:]
    /// Open questions, with the stages that wait for them. An entry is void once its stage has begun another lookup.
    var waiters: [Question: [(stage: StageIndex, lookup: Int)]] = [:]
    private var lookupCount = 0
    /// Cache hits that a frontend could not build on.
    var replaced: Set<StageID> = []
    /// Stages that this build copied from a secondary repo.
    var copied: Set<StageID> = []

    /// A tag that several repos have counts in the first; one that the own repo rejected counts in none.
    func candidates(of digest: StageDigest) -> [Candidate] {
        var candidates: [Candidate] = []
        for (repo, listing) in listings.enumerated() {
            for id in listing.candidates(of: digest) {
                guard repo == 0 || (!listings[0].isRejected(id) && self.repo(of: id) == repo) else { continue }
                let state: Candidate.State =
                    switch descriptions[id] {
                    case .read(let stage, _): .read(labels: stage.labels)
                    case .unusable: .unusable
                    case nil: .unread
                    }
                candidates.append(Candidate(id: id, repo: repo, state: state))
            }
        }
        return candidates
    }

    /// Begins a lookup of `stage`. Returns its number, and the questions that were not open before.
    mutating func wait(_ stage: StageIndex, for questions: [Question]) -> (lookup: Int, new: [Question]) {
        lookupCount += 1
        var new: [Question] = []
        for question in questions {
            if waiters[question] == nil { new.append(question) }
            waiters[question, default: []].append((stage, lookupCount))
        }
        return (lookupCount, new)
    }

    func repo(of id: StageID) -> Int {
        guard listings.count > 1 else { return 0 }
        return listings.firstIndex { $0.contains(id) && !$0.isRejected(id) } ?? 0
    }

    func clockWarnings(for request: BuildRequest) -> [BuildMachine.Effect] {
        guard let id = listings.first?.ahead else { return [] }
        let minutes = (id.timestamp - request.beganAt) / 60_000
        return [
            .report(
                .warning(
                    "\(request.repo):\(id) was published \(minutes) minutes ahead of this host's clock: stages with "
                        + "future timestamps are ignored. Correct the clock on the host where it is wrong"))
        ]
    }

    /// Whether a candidate that was read has a record of its own.
    func hasRecords(of digest: StageDigest) -> Bool {
        candidates(of: digest).contains { candidate in
            guard case .read(let labels) = candidate.state else { return false }
            return InputRecord(labels: labels, of: digest) != nil
        }
    }
}

/// Names the answer to whether a stage had today's inputs at a commit.
package struct VerdictKey: Hashable, Sendable {
    /// Two images with one provisional key may read different files through their base's triggers.
    let image: Int
    let stage: StageKey
    package let commit: String
}

extension BuildMachine {
    enum Lookup {
        case hit(PublishedStage)
        /// `likely` stands for the stage until the questions are answered, so that those above it are looked up meanwhile.
        case pending(likely: StageID, questions: [RepoKnowledge.Question])
        case miss
    }

    /// The stage's rule with all that the solver adds to it.
    mutating func selection(of index: StageIndex) -> Selection {
        let stage = images[index.image].stages[index.number]
        var selection = stage.selection
        selection.parent = stage.parent.flatMap { images[$0.image].states[$0.number].id }
        selection.isProvisional = stage.isDeferred
        if stage.ignoresCache, let digest = images[index.image].states[index.number].digest {
            let newest = repos.listings.compactMap { $0.greatestTimestamp(of: digest) }.max() ?? 0
            selection.supersedes = carryover.superseded[digest] ?? newest
            carryover.superseded[digest] = selection.supersedes
        }
        return selection
    }

    /// A stage whose parent is being built is a miss: nothing older than its parent can be chosen.
    mutating func lookUp(_ index: StageIndex) -> Lookup {
        guard let key = images[index.image].key(of: index.number) else { return .miss }
        let selection = selection(of: index)
        if let parent = images[index.image].stages[index.number].parent, selection.parent == nil,
            images[parent.image].stages[parent.number].publicity == .published
        {
            return .miss
        }
        let choice = selection.choose(
            among: repos.candidates(of: key.digest), isAncestor: { repos.ancestry[$0] },
            isCurrent: { repos.verdicts[VerdictKey(image: index.image, stage: key, commit: $0)] })
        switch choice {
        case .none: return .miss
        case .read(let ids): return .pending(likely: ids[0], questions: ids.map { .description($0) })
        case .ancestry(let id, let questions): return .pending(likely: id, questions: questions.map { .ancestry($0) })
        case .verify(let id, let commit):
            return .pending(
                likely: id, questions: [.verdict(VerdictKey(image: index.image, stage: key, commit: commit))])
        case .stage(let id):
            guard case .read(let stage, let isCopied)? = repos.descriptions[id] else { return .miss }
            return isCopied || request.mode.isPlan ? .hit(stage) : .pending(likely: id, questions: [.copy(id)])
        }
    }

    /// Makes `index` wait for the questions, and asks those that are not open already.
    mutating func ask(_ questions: [RepoKnowledge.Question], for index: StageIndex) -> [Effect] {
        let (lookup, new) = repos.wait(index, for: questions)
        images[index.image].states[index.number].lookup = (lookup, questions.count)
        return new.map { effect(of: $0, index) }
    }

    private mutating func effect(of question: RepoKnowledge.Question, _ index: StageIndex) -> Effect {
        switch question {
        case .description(let id):
            let repo = repos.repo(of: id)
            return repo == 0 && !request.mode.isPlan ? .describe(id) : .inspect(id, repo: repo)
        case .copy(let id): return .adopt(id, from: repos.repo(of: id), selection(of: index))
        case .verdict(let key): return .verify(key, commitCheck(of: index))
        case .ancestry(let question): return .checkAncestry(question)
        }
    }

    func commitCheck(of index: StageIndex) -> CommitCheck {
        CommitCheck(
            stage: images[index.image].stages[index.number], index: index, dependencies: dependencies(of: index.image))
    }

    // MARK: Answers

    mutating func described(_ id: StageID, _ published: PublishedStage?) -> [Effect] {
        repos.descriptions[id] = published.map { .read($0, isCopied: repos.repo(of: id) == 0) } ?? .unusable
        return resume(after: .description(id))
    }

    mutating func adopted(_ id: StageID, _ published: PublishedStage?) -> [Effect] {
        repos.descriptions[id] = published.map { .read($0, isCopied: true) } ?? .unusable
        if let published { repos.copied.insert(published.id) }
        return resume(after: .copy(id))
    }

    mutating func verified(_ key: VerdictKey, _ isCurrent: Bool) -> [Effect] {
        repos.verdicts[key] = isCurrent
        return resume(after: .verdict(key))
    }

    mutating func ancestryChecked(_ question: AncestryQuestion, _ isAncestor: Bool) -> [Effect] {
        repos.ancestry[question] = isAncestor
        return resume(after: .ancestry(question))
    }

    private mutating func resume(after question: RepoKnowledge.Question) -> [Effect] {
        var effects: [Effect] = []
        for (index, number) in repos.waiters.removeValue(forKey: question) ?? [] {
            guard phase == .building, images[index.image].phase == .building,
                images[index.image].states.indices.contains(index.number),
                let lookup = images[index.image].states[index.number].lookup, lookup.number == number
            else { continue }
            images[index.image].states[index.number].lookup = (number, lookup.questions - 1)
            if lookup.questions == 1 { effects += reconsider(index) }
        }
        return effects
    }

    /// Confirms a tentative choice, or takes it back with all that was chosen on top of it.
    private mutating func reconsider(_ index: StageIndex) -> [Effect] {
        let tentative = images[index.image].states[index.number].awaitedID
        switch lookUp(index) {
        case .hit(let published) where published.id == tentative:
            images[index.image].pending -= 1
            return confirm(index, published) + advance(index.image)
        case .pending(let likely, let questions) where likely == tentative: return ask(questions, for: index)
        case .hit, .pending, .miss:
            images[index.image].reset(index.number)
            images[index.image].nameStages()
            return advance(index.image)
        }
    }
}
