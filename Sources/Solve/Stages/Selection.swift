// The rule that chooses among the published stages of one digest (Publishing.md#choosing-a-stage).
package import Digests

/// A candidate is a published stage that may be chosen, with what is known about it so far. Rejected tags are no
/// candidates.
package struct Candidate: Sendable {
    package enum State: Sendable {
        case unread
        /// Deleted or broken.
        case unusable
        case read(labels: [String: String])
    }

    package let id: StageID
    /// 0 is the build's own repo; secondary repos follow in their order.
    package let repo: Int
    package var state: State

    package init(id: StageID, repo: Int = 0, state: State = .unread) {
        self.id = id
        self.repo = repo
        self.state = state
    }
}

/// A selection is a pure rule, so builders with the same candidates choose the same stage, in whatever order they list
/// them. A frontend sets `inputs`, `base`, `commits`, `isRevised` and `needsRecord`; the solver adds the rest.
package struct Selection: Hashable, Sendable {
    package enum Choice: Hashable, Sendable {
        case stage(StageID)
        /// These candidates must be read first; never empty.
        case read([StageID])
        /// The candidate has no record. It is chosen unless the stage had other inputs at `commit`.
        case verify(StageID, commit: String)
        /// These must be answered first; never empty. The first is about the candidate.
        case ancestry(StageID, [AncestryQuestion])
        case none
    }

    /// The hash of `InputRecord`. Nil: the digest covers all inputs, and the oldest candidate is chosen as in werf.
    package var inputs: BlobDigest?
    /// Only written to the record.
    package var base: BlobDigest?
    /// By git mapping (werf's hash of its parameters), the commit that is built. A candidate counts only if it records,
    /// for each of them, that commit or an ancestor.
    package var commits: [String: MappingCommit]
    /// No ancestor of `commits` counts.
    package var requiresOwnCommits = false
    /// The published stage that was chosen below.
    package var parent: StageID?
    /// Set when the cache is ignored: candidates up to this timestamp are superseded.
    package var supersedes: Int64?
    /// `inputs` may change when the stage is expanded, and a record that differs now may match then.
    package var isProvisional = false
    /// A weft that wrote no records may have built it wrongly (Digests.md#revised-instructions).
    package var isRevised = false
    /// The commit of a stage without a record does not tell whether it has these inputs, so no such stage is chosen.
    package var needsRecord = false
    /// Set for an anchor. werf 3 takes the oldest tag of an anchor's digest, so a new anchor gets an earlier
    /// timestamp than the others, whatever its parent's is (Publishing.md#anchors).
    package var anchor: AnchorIdentity?
    /// werf may reuse the stage by its digest, and takes the oldest variant then. It finds an anchored image by its anchor alone.
    package var isReusedByWerf = true

    package init(
        inputs: BlobDigest? = nil, base: BlobDigest? = nil, commits: [String: MappingCommit] = [:],
        parent: StageID? = nil, supersedes: Int64? = nil
    ) {
        self.inputs = inputs
        self.base = base
        self.commits = commits
        self.parent = parent
        self.supersedes = supersedes
    }

    /// The record of a stage that is published under this rule.
    package func record(of digest: StageDigest) -> InputRecord? {
        inputs.map { InputRecord(digest: digest, base: base, inputs: $0, supersedes: supersedes) }
    }

    /// Among the candidates whose commits are ancestors, a matching record goes before none, then an earlier repo before a
    /// later one, then the stage that supersedes the most, then the oldest. Callers learn what the answer asks for and
    /// call again.
    ///
    /// - Parameters:
    ///   - isAncestor: nil while that is not known.
    ///   - isCurrent: whether the stage had today's inputs at a commit; nil while that is not known.
    package func choose(
        among candidates: [Candidate], isAncestor: (AncestryQuestion) -> Bool?, isCurrent: (String) -> Bool?
    ) -> Choice {
        let earliest = anchor == nil ? max(parent?.timestamp ?? 0, supersedes.map { $0 + 1 } ?? 0) : 0
        var eligible = candidates.filter { candidate in
            if case .unusable = candidate.state { false } else { candidate.id.timestamp >= earliest }
        }
        if eligible.count > 1 { eligible.sort { ($0.repo, $0.id) < ($1.repo, $1.id) } }
        guard let inputs else { return first(of: eligible, isAncestor) }
        var unrecorded: [(id: StageID, commit: String)] = []
        var hasOtherRecords = false
        var rest = eligible[...]
        while let repo = rest.first?.repo {
            let group = rest.prefix { $0.repo == repo }
            rest = rest.dropFirst(group.count)
            // Any later one may supersede the first match.
            let unread = group.compactMap { if case .unread = $0.state { $0.id } else { nil } }
            guard unread.isEmpty else { return .read(unread) }
            var open: [(id: StageID, questions: [AncestryQuestion])] = []
            var best: (id: StageID, supersedes: Int64)?
            for candidate in group {
                guard case .read(let labels) = candidate.state, !hasOtherParent(labels),
                    !isDisplaced(candidate.id, by: eligible),
                    let questions = openQuestions(about: labels, isAncestor)
                else { continue }
                guard questions.isEmpty else {
                    open.append((candidate.id, questions))
                    continue
                }
                guard let record = InputRecord(labels: labels, of: candidate.id.digest) else {
                    if isRevised, labels[StageLabel.versionName]?.hasPrefix("weft-") == true { continue }
                    unrecorded.append((candidate.id, labels[StageLabel.commitName] ?? ""))
                    continue
                }
                let superseded = record.supersedes ?? -1
                if record.inputs != inputs {
                    hasOtherRecords = true
                } else if superseded >= supersedes ?? -1, superseded > best?.supersedes ?? .min {
                    best = (candidate.id, superseded)
                }
            }
            if let first = open.first { return .ancestry(first.id, Self.distinct(open.flatMap(\.questions))) }
            if let best { return .stage(best.id) }
        }
        guard supersedes == nil, !needsRecord, !(isProvisional && hasOtherRecords) else { return .none }
        for (id, commit) in unrecorded {
            guard let isCurrent = commit.isEmpty ? true : isCurrent(commit) else { return .verify(id, commit: commit) }
            if isCurrent { return .stage(id) }
        }
        return .none
    }

    /// werf's rule: candidates are read one by one.
    private func first(of candidates: [Candidate], _ isAncestor: (AncestryQuestion) -> Bool?) -> Choice {
        for candidate in candidates {
            guard case .read(let labels) = candidate.state else { return .read([candidate.id]) }
            guard let questions = openQuestions(about: labels, isAncestor) else { continue }
            return questions.isEmpty ? .stage(candidate.id) : .ancestry(candidate.id, Self.distinct(questions))
        }
        return .none
    }

    /// What must be true for a stage with these labels to count, by mapping; nil when a mapping has no commit there.
    package func ancestryQuestions(about labels: [String: String]) -> [AncestryQuestion]? {
        var questions: [AncestryQuestion] = []
        for (mapping, current) in commits.sorted(by: { $0.key < $1.key }) {
            guard let recorded = MappingCommit(labels: labels, mapping: mapping),
                !requiresOwnCommits || recorded.id == current.id
            else { return nil }
            let merge = recorded.merge != nil && recorded.id != current.id ? recorded : nil
            guard recorded.historyID != current.historyID || merge != nil else { continue }
            questions.append(AncestryQuestion(commit: recorded.historyID, head: current.historyID, virtualMerge: merge))
        }
        return questions
    }

    /// Nil when the stage does not count, empty when it does.
    private func openQuestions(
        about labels: [String: String], _ isAncestor: (AncestryQuestion) -> Bool?
    ) -> [AncestryQuestion]? {
        guard !commits.isEmpty else { return [] }
        guard let questions = ancestryQuestions(about: labels), !questions.contains(where: { isAncestor($0) == false })
        else { return nil }
        return questions.filter { isAncestor($0) == nil }
    }

    private static func distinct(_ questions: [AncestryQuestion]) -> [AncestryQuestion] {
        var seen: Set<AncestryQuestion> = []
        return questions.filter { seen.insert($0).inserted }
    }

    /// Whether werf would take an anchor of the own repo that it has built itself, or that has other inputs.
    private func isDisplaced(_ id: StageID, by candidates: [Candidate]) -> Bool {
        guard let anchor else { return false }
        return candidates.contains { other in
            guard other.repo == 0, other.id < id, case .read(let labels) = other.state else { return false }
            return InputRecord(labels: labels, of: id.digest) == nil || anchor.conflicts(with: labels)
        }
    }

    /// werf builds on the oldest variant of a parent, which need not be the chosen one. A label that names another
    /// digest may be inherited, and says nothing.
    private func hasOtherParent(_ labels: [String: String]) -> Bool {
        guard let parent, let named = labels[StageLabel.parentName].flatMap({ StageID(tag: $0) }) else { return false }
        return named.digest == parent.digest && named != parent
    }
}
