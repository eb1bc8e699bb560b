// The clause of the selection rule that takes a stage only if its commits are ancestors.
import Digests
import Stages
import Testing

@Suite struct `The rule of ancestry` {
    private static let digest = StageDigest(of: ["gitArchive"])
    private static let (same, other) = (BlobDigest(of: [1]), BlobDigest(of: [2]))
    /// With and without records.
    static let inputs = [same, nil]

    private func id(_ time: Int64) -> StageID { StageID(digest: Self.digest, timestamp: 1_700_000_000_000 + time) }

    private func rule(_ inputs: BlobDigest?) -> Selection {
        Selection(inputs: inputs, commits: ["a": MappingCommit(id: "head")])
    }

    private func stage(_ time: Int64, _ commit: String?, _ inputs: BlobDigest? = same, repo: Int = 0) -> Candidate {
        stage(time, commits: commit.map { ["a": MappingCommit(id: $0)] } ?? [:], inputs, repo: repo)
    }

    private func stage(
        _ time: Int64, commits: [String: MappingCommit], _ inputs: BlobDigest? = same, repo: Int = 0
    ) -> Candidate {
        var labels = Dictionary(uniqueKeysWithValues: commits.flatMap { $0.value.labels(of: $0.key) })
        labels[InputRecord.label] = inputs.map { InputRecord(digest: Self.digest, base: nil, inputs: $0).text }
        return Candidate(id: id(time), repo: repo, state: .read(labels: labels))
    }

    /// Commits named `old…` are ancestors and those named `sibling…` are not; nothing is known of others.
    private func choice(_ rule: Selection, _ candidates: Candidate...) -> Selection.Choice {
        rule.choose(
            among: candidates.reversed(),
            isAncestor: { $0.commit.hasPrefix("old") ? true : $0.commit.hasPrefix("sibling") ? false : nil },
            isCurrent: { _ in true })
    }

    @Test(arguments: inputs) func `takes the oldest stage of an ancestor`(inputs: BlobDigest?) {
        #expect(choice(rule(inputs), stage(1, "sibling"), stage(2, "old"), stage(3, "head")) == .stage(id(2)))
        #expect(choice(rule(inputs), stage(1, "sibling")) == .none)
    }

    @Test func `takes no ancestor for a stage that replaces one`() {
        var rule = rule(Self.same)
        rule.requiresOwnCommits = true
        #expect(choice(rule, stage(1, "old"), stage(2, "head")) == .stage(id(2)))
    }

    @Test(arguments: inputs) func `asks nothing about the commit that is built`(inputs: BlobDigest?) {
        #expect(choice(rule(inputs), stage(1, "head")) == .stage(id(1)))
    }

    @Test(arguments: inputs) func `passes over a stage that records no commit`(inputs: BlobDigest?) {
        #expect(choice(rule(inputs), stage(1, nil), stage(2, ""), stage(3, "head")) == .stage(id(3)))
    }

    @Test(arguments: inputs) func `waits for the answer about an older stage`(inputs: BlobDigest?) {
        let question = AncestryQuestion(commit: "unknown", head: "head")
        #expect(
            choice(rule(inputs), stage(1, "unknown"), stage(2, "unknown"), stage(3, "head"))
                == .ancestry(id(1), [question]))
    }

    @Test(arguments: inputs) func `looks past a sibling into a secondary repo`(inputs: BlobDigest?) {
        #expect(choice(rule(inputs), stage(2, "sibling"), stage(1, "old", repo: 1)) == .stage(id(1)))
        #expect(choice(rule(inputs), stage(2, "sibling"), Candidate(id: id(1), repo: 1)) == .read([id(1)]))
    }

    @Test(arguments: inputs) func `holds for every mapping`(inputs: BlobDigest?) {
        var rule = rule(inputs)
        rule.commits["b"] = MappingCommit(id: "remote")
        func two(_ time: Int64, _ first: String, _ second: String) -> Candidate {
            stage(time, commits: ["a": MappingCommit(id: first), "b": MappingCommit(id: second)])
        }
        #expect(
            choice(rule, stage(1, "head"), two(2, "old", "sibling"), two(3, "sibling", "unknown"), two(4, "old", "old"))
                == .stage(id(4)))
        #expect(
            choice(rule, two(1, "old", "head")) == .ancestry(id(1), [AncestryQuestion(commit: "head", head: "remote")]))
    }

    @Test(arguments: inputs) func `compares the from commits of virtual merges`(inputs: BlobDigest?) {
        func merge(_ id: String, from: String) -> [String: MappingCommit] {
            ["a": MappingCommit(id: id, merge: .init(from: from, into: "old-main"))]
        }
        let rule = Selection(inputs: inputs, commits: merge("now", from: "head"))
        #expect(choice(rule, stage(1, commits: merge("now", from: "head"))) == .stage(id(1)))
        #expect(choice(rule, stage(1, commits: merge("earlier", from: "old"))) == .stage(id(1)))
        #expect(choice(rule, stage(1, commits: merge("old", from: "sibling"))) == .none)
        // A patch needs the files of an earlier merge, also of the same branch.
        for from in ["unknown", "head"] {
            let recorded = merge("earlier", from: from)
            let question = AncestryQuestion(commit: from, head: "head", virtualMerge: recorded["a"])
            #expect(choice(rule, stage(1, commits: recorded)) == .ancestry(id(1), [question]))
        }
    }

    @Test func `goes before the rules on records`() {
        var rule = rule(Self.same)
        #expect(choice(rule, stage(1, "sibling"), stage(2, "old", nil)) == .stage(id(2)))
        #expect(choice(rule, stage(1, "sibling", nil), stage(2, "old", Self.other)) == .none)
        rule.isProvisional = true
        #expect(choice(rule, stage(1, "sibling", Self.other), stage(2, "old", nil)) == .stage(id(2)))
    }
}
