// Each clause of the rule that chooses among the published stages of a digest.
import Digests
import Stages
import Testing

@Suite struct `The selection rule` {
    private static let digest = StageDigest(of: ["stage"])
    private static let (same, other) = (BlobDigest(of: [1]), BlobDigest(of: [2]))
    private let rule = Selection(inputs: same)

    private func id(_ time: Int64, of digest: StageDigest = digest) -> StageID {
        StageID(digest: digest, timestamp: 1_700_000_000_000 + time)
    }

    private func stage(
        _ time: Int64, _ inputs: BlobDigest? = nil, repo: Int = 0, supersedes: Int64? = nil, commit: String? = nil,
        parent: StageID? = nil, recordOf digest: StageDigest = digest
    ) -> Candidate {
        var labels: [String: String] = [:]
        labels[InputRecord.label] = inputs.map {
            InputRecord(digest: digest, base: nil, inputs: $0, supersedes: supersedes.map { id($0).timestamp }).text
        }
        labels[StageLabel.commitName] = commit
        labels[StageLabel.parentName] = parent?.description
        return Candidate(id: id(time), repo: repo, state: .read(labels: labels))
    }

    /// The order of the candidates must not matter.
    private func choice(
        _ rule: Selection, _ candidates: Candidate..., current: [String: Bool] = [:]
    ) -> Selection.Choice {
        let choice = rule.choose(among: candidates, isAncestor: { _ in nil }, isCurrent: { current[$0] })
        let reversed = rule.choose(among: candidates.reversed(), isAncestor: { _ in nil }, isCurrent: { current[$0] })
        #expect(reversed == choice)
        return choice
    }

    @Test func `chooses nothing among no usable candidates`() {
        for rule in [rule, Selection()] {
            #expect(choice(rule) == .none)
            #expect(choice(rule, Candidate(id: id(1), state: .unusable)) == .none)
        }
    }

    @Test func `without inputs takes the oldest of the first repo, and reads only that`() {
        #expect(choice(Selection(), stage(2, Self.other), stage(3), stage(1, repo: 1)) == .stage(id(2)))
        #expect(choice(Selection(), Candidate(id: id(1)), Candidate(id: id(2))) == .read([id(1)]))
        #expect(choice(Selection(), Candidate(id: id(1), state: .unusable), stage(2)) == .stage(id(2)))
    }

    @Test func `takes the oldest matching record and none that differs`() {
        #expect(choice(rule, stage(1, Self.other), stage(2, Self.same), stage(3, Self.same)) == .stage(id(2)))
        #expect(choice(rule, stage(1, Self.other, commit: "a"), current: ["a": true]) == .none)
    }

    @Test func `does not compare bases`() {
        #expect(choice(Selection(inputs: Self.same, base: Self.other), stage(1, Self.same)) == .stage(id(1)))
    }

    @Test func `reads all candidates of a repo, and a later repo only without a match`() {
        let later = Candidate(id: id(4), repo: 1)
        #expect(
            choice(rule, stage(1, Self.same), Candidate(id: id(2)), Candidate(id: id(3)), later)
                == .read([id(2), id(3)]))
        #expect(choice(rule, stage(1, Self.same), later) == .stage(id(1)))
        #expect(choice(rule, stage(1), later) == .read([id(4)]))
    }

    @Test func `prefers a matching record to none, in any repo`() {
        #expect(choice(rule, stage(1), stage(2, Self.same)) == .stage(id(2)))
        #expect(choice(rule, stage(1), stage(2, Self.same, repo: 2)) == .stage(id(2)))
    }

    @Test func `prefers an earlier repo to an older or a superseding stage`() {
        let (older, superseding) = (stage(1, Self.same, repo: 2), stage(9, Self.same, repo: 2, supersedes: 8))
        #expect(choice(rule, stage(5, Self.same, repo: 1), older, superseding) == .stage(id(5)))
    }

    @Test func `checks stages without a record against their commits, oldest first`() {
        let (first, second) = (stage(1, commit: "a"), stage(2, commit: "b"))
        #expect(choice(rule, first, second) == .verify(id(1), commit: "a"))
        #expect(choice(rule, first, second, current: ["a": true]) == .stage(id(1)))
        #expect(choice(rule, first, second, current: ["a": false]) == .verify(id(2), commit: "b"))
        #expect(choice(rule, first, second, current: ["a": false, "b": true]) == .stage(id(2)))
        #expect(choice(rule, first, second, current: ["a": false, "b": false]) == .none)
    }

    @Test func `reuses a stage that has neither record nor commit`() {
        #expect(choice(rule, stage(1, Self.other), stage(2)) == .stage(id(2)))
    }

    @Test func `counts an inherited record as none`() {
        let base = StageDigest(of: ["base"])
        for inputs in [Self.same, Self.other] {
            #expect(choice(rule, stage(1, inputs, commit: "a", recordOf: base)) == .verify(id(1), commit: "a"))
        }
    }

    @Test func `takes nothing older than the parent`() {
        let parent = id(2, of: StageDigest(of: ["parent"]))
        for rule in [Selection(inputs: Self.same, parent: parent), Selection(parent: parent)] {
            #expect(choice(rule, stage(1, Self.same), stage(2, Self.same)) == .stage(id(2)))
        }
    }

    @Test func `takes no child of another variant of the parent`() {
        let below = StageDigest(of: ["parent"])
        let rule = Selection(inputs: Self.same, parent: id(2, of: below))
        for inputs in [Self.same, nil] {
            #expect(choice(rule, stage(3, inputs, parent: id(1, of: below))) == .none)
            #expect(choice(rule, stage(3, inputs, parent: id(2, of: below))) == .stage(id(3)))
            #expect(choice(rule, stage(3, inputs, parent: id(1, of: StageDigest(of: ["base"])))) == .stage(id(3)))
        }
    }

    @Test func `prefers the stage that supersedes the most, and of those the oldest`() {
        let (first, second) = (stage(2, Self.same, supersedes: 1), stage(4, Self.same, supersedes: 3))
        #expect(choice(rule, stage(1, Self.same), first, second, stage(5, Self.same, supersedes: 3)) == .stage(id(4)))
        #expect(choice(rule, stage(1, Self.same), stage(2, Self.other, supersedes: 1)) == .stage(id(1)))
    }

    @Test func `without the cache takes only a stage that supersedes as much`() {
        let rule = Selection(inputs: Self.same, supersedes: id(3).timestamp)
        #expect(
            choice(rule, Candidate(id: id(3)), stage(4), stage(5, Self.same), stage(6, Self.same, supersedes: 2))
                == .none)
        #expect(choice(rule, stage(4, Self.same, supersedes: 3)) == .stage(id(4)))
        #expect(choice(rule, stage(5, Self.same, supersedes: 4)) == .stage(id(5)))
    }

    @Test func `with provisional inputs takes no stage without a record beside one that may match later`() {
        var rule = rule
        rule.isProvisional = true
        #expect(choice(rule, stage(1), stage(2, Self.other)) == .none)
        #expect(choice(rule, stage(1)) == .stage(id(1)))
        #expect(choice(rule, stage(1, Self.other), stage(2, Self.same)) == .stage(id(2)))
    }

    @Test func `chooses the stage that was published under it`() throws {
        #expect(Selection().record(of: Self.digest) == nil)
        let rule = Selection(inputs: Self.same, base: Self.other, supersedes: 0)
        let record = try #require(rule.record(of: Self.digest))
        #expect(record == InputRecord(digest: Self.digest, base: Self.other, inputs: Self.same, supersedes: 0))
        #expect(
            choice(rule, Candidate(id: id(1), state: .read(labels: [InputRecord.label: record.text]))) == .stage(id(1)))
    }
}
