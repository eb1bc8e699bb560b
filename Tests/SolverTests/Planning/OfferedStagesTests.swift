// Stages of secondary repos: the merged listing leads to the choice that werf makes by asking one repo after the other.
import Digests
import Solver
import Testing

@Suite struct `Stages of secondary repos` {
    private static let a = String(repeating: "a", count: 56)
    private static let b = String(repeating: "b", count: 56)

    private static func tag(_ digest: String, _ number: Int) -> String { "\(digest)-\(1_700_000_000_000 + number)" }

    @Test func `are offered where the repo has none that could be chosen`() throws {
        let own = TagListing([Self.tag(Self.a, 5), Self.tag(Self.b, 7), Self.tag(Self.b, 7) + "-rejected"])
        let first = TagListing([Self.tag(Self.a, 4), Self.tag(Self.a, 6), Self.tag(Self.b, 7), "latest"])
        let second = TagListing([Self.tag(Self.a, 6), Self.tag(Self.b, 3), Self.tag(Self.b, 9)])
        let offered = OfferedStages(beside: own, [first, second])
        #expect(offered.tags.sorted() == [Self.tag(Self.a, 6), Self.tag(Self.b, 3), Self.tag(Self.b, 9)])
        #expect(offered.place(of: try #require(StageID(tag: Self.tag(Self.a, 6)))) == 0)
        #expect(offered.place(of: try #require(StageID(tag: Self.tag(Self.b, 9)))) == 1)
        #expect(offered.place(of: try #require(StageID(tag: Self.tag(Self.a, 5)))) == nil)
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
            let offered = OfferedStages(
                beside: TagListing(repos[0]), repos.dropFirst().map { TagListing($0) })
            let merged = TagListing(repos[0] + offered.tags)
            for parent in 1_700_000_000_000..<1_700_000_000_009 {
                let expected = repos.lazy.compactMap { tags in
                    // What was rejected here is not taken from elsewhere either.
                    let rejected = repos[0].filter { $0.hasSuffix("-rejected") }
                    return TagListing(tags + rejected).candidates(of: digest, notBefore: Int64(parent)).first
                }.first
                #expect(merged.candidates(of: digest, notBefore: Int64(parent)).first == expected, "\(repos) \(parent)")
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
