// What the keys of steps depend on beside their work: the layers of the base, and the image's cacheVersion.
import Digests
import DockerfileStages
import Images
import Stages
import Testing

@Suite struct `Step keys` {
    private static func image(_ name: String, layers: [UInt8], label: String = "") throws -> BaseImage {
        try base(name) { config in
            config.diffIDs = layers.map { BlobDigest(of: [$0]) }
            config.config.stopSignal = label
        }
    }

    private static func rules(_ text: String, on image: BaseImage, cacheVersion: String = "") throws -> [DigestRule] {
        try lower(recipe(text, cacheVersion: cacheVersion), bases: ["base": image]).stages
            .filter(\.work.changesFiles).map(\.rule)
    }

    @Test(arguments: ["FROM base\nRUN x\n", "FROM scratch\nCOPY --from=base /a /a\n"])
    func `take a base by its layers, not by its name or manifest`(text: String) throws {
        let (first, second) = (
            try Self.image("one.example/a:1", layers: [1, 2]),
            try Self.image("two.example/b:2", layers: [1, 2], label: "SIGINT")
        )
        #expect(first.manifestDigest != second.manifestDigest)
        #expect(try Self.rules(text, on: first) == Self.rules(text, on: second))
        #expect(try Self.rules(text, on: first) != Self.rules(text, on: Self.image("a", layers: [2, 1])))
        let words = try Self.rules(text, on: first).flatMap(\.inputs).flatMap(\.words)
        #expect(words.allSatisfy { if case .text = $0 { true } else { false } })
    }

    @Test func `all change with the cacheVersion`() throws {
        let (text, image) = ("FROM base\nRUN x\nCOPY --link a /a\nWORKDIR /w\n", try Self.image("a", layers: [1]))
        let rules = try ["", "1", "2"].flatMap { try Self.rules(text, on: image, cacheVersion: $0) }
        #expect(rules.count == 9 && Set(rules).count == 9)
    }

    @Test func `of a staged image have the cacheVersion, too`() throws {
        let stage = try lower(recipe("FROM base\nRUN x\n", staged: true, cacheVersion: "1")).stages.last
        #expect(stage?.origins?.salt == StepOrigins.salt(cacheVersion: "1") && stage?.origins?.salt != nil)
    }
}
