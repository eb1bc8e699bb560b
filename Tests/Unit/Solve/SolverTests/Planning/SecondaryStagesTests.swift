// Stages of secondary repos: their candidates lead to the choice that werf makes by asking one repo after the other.
import Digests
import Stages
import Testing

@testable import Solver

@Suite struct `Stages of secondary repos` {
    private static let a = String(repeating: "a", count: 56)
    private static let b = String(repeating: "b", count: 56)

    private static func tag(_ digest: String, _ number: Int) -> String { "\(digest)-\(1_700_000_000_000 + number)" }

    @Test func `count in the first repo that has them, unless the own one rejected them`() throws {
        let own = TagListing([Self.tag(Self.a, 5), Self.tag(Self.b, 7), Self.tag(Self.b, 7) + "-rejected"])
        let first = TagListing([Self.tag(Self.a, 4), Self.tag(Self.a, 6), Self.tag(Self.b, 7), "latest"])
        let second = TagListing([Self.tag(Self.a, 6), Self.tag(Self.b, 3), Self.tag(Self.b, 9)])
        var repos = RepoKnowledge()
        repos.listings = [own, first, second]
        let found = try [Self.a, Self.b].map { digest in
            repos.candidates(of: try #require(StageDigest(digest))).map { [$0.repo, Int($0.id.timestamp % 10)] }
        }
        #expect(found == [[[0, 5], [1, 4], [1, 6]], [[2, 3], [2, 9]]])
    }

    /// Repos with random stages of one digest, rejected ones among them; each possible parent.
    @Test func `are chosen as werf chooses them`() throws {
        var choices = SeededNumbers(state: 1)
        let digest = try #require(StageDigest(Self.a))
        for _ in 0..<2_000 {
            let repos = (0..<3).map { _ in
                (0..<choices.below(4)).flatMap { _ in
                    let tag = Self.tag(Self.a, choices.below(8))
                    return choices.below(4) == 0 ? [tag, tag + "-rejected"] : [tag]
                }
            }
            var known = RepoKnowledge()
            known.listings = repos.map { TagListing($0) }
            let candidates = known.candidates(of: digest).map {
                Candidate(id: $0.id, repo: $0.repo, state: .read(labels: [:]))
            }
            for parent in 1_700_000_000_000..<1_700_000_000_009 {
                let expected = repos.lazy.compactMap { tags in
                    // What was rejected here is not taken from elsewhere either.
                    let rejected = repos[0].filter { $0.hasSuffix("-rejected") }
                    return TagListing(tags + rejected).candidates(of: digest, notBefore: Int64(parent)).first
                }.first
                let rule = Selection(parent: StageID(digest: StageDigest(of: []), timestamp: Int64(parent)))
                let choice = rule.choose(among: candidates, isAncestor: { _ in nil }, isCurrent: { _ in nil })
                #expect(choice == expected.map { .stage($0) } ?? .none, "\(repos) \(parent)")
            }
        }
    }
}

/// The same numbers for the same seed.
private struct SeededNumbers {
    var state: UInt64

    mutating func below(_ limit: Int) -> Int {
        state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
        return Int(state >> 33) % limit
    }
}
