// Which cached result counts, for one step and for the steps of an image.
import Digests
import MeshSimulation
import Scheduling
import Stages
import Testing

private func layer(_ name: String) -> LayerID { LayerID(diffID: BlobDigest(of: Array(name.utf8)), byteCount: 1) }

private func chain(_ names: [String]) -> BlobDigest? { BlobDigest.chain(names.map { layer($0).diffID }) }

/// The layer's name begins with the letter of its step, whose key is that letter.
private func result(
    _ name: String, on below: [String] = [], reading source: [String]? = nil, refreshed: Int64 = 0, created: Int64 = 1,
    at place: StepCandidate.Place = .store, isAvailable: Bool = true, for partition: String = "own"
) -> StepCandidate {
    var record = StepRecord(
        layer: layer(name), on: .chain(chain(below)), reading: source.map { [chain($0)] } ?? [], refreshedAt: refreshed)
    record.createdAt = created
    record.statement = StepSignature(certificate: [], partition: partition, madeAt: 0, signature: [])
    var candidate = StepCandidate(
        record, as: StageDigest(of: [String(name.prefix(1))]), at: place, by: StepScope(partition: "own"))
    candidate.isAvailable = isAvailable
    return candidate
}

private let places: [StepCandidate.Place] = [.store, .node(Scheduler.NodeID(1)), .peer("n2"), .remoteCache]

@Suite struct `The choice of a step's result` {
    @Test(arguments: places, places)
    func `is never one from before a refresh`(old: StepCandidate.Place, new: StepCandidate.Place) {
        for isAvailable in [true, false] {
            let refreshed = result("a2", refreshed: 5, created: 9, at: new, isAvailable: isAvailable)
            let choice = StepChoice([result("a1", at: old), refreshed])
            #expect(choice.ranked == [refreshed] && choice.refreshedAt == 5)
        }
    }

    @Test func `heeds a refresh under another key, or one that the caller knows`() {
        #expect(StepChoice([result("a1", refreshed: 4)], related: [result("b1", refreshed: 5)]).ranked.isEmpty)
        #expect(StepChoice([result("a1", refreshed: 4)], floor: 5).ranked.isEmpty)
        #expect(StepChoice([result("a1", refreshed: 5)], floor: 5).ranked.count == 1)
    }

    @Test func `is an available one, then the nearest, then the earliest`() {
        let best = [
            result("a1", created: 9), result("a2", created: 2, at: .peer("n2")),
            result("a3", created: 3, at: .peer("n1")),
            result("a4", at: .remoteCache), result("a5", isAvailable: false),
        ]
        #expect(StepChoice(best.reversed()).ranked == best)
    }

    @Test func `has the layer that the holder of the claim got`() {
        func key(_ name: String) -> StageDigest { StageDigest(of: [name]) }
        let nearest = result("c1")
        let earlier = result("c1", at: .peer("holder"))
        let held = result("d2", created: 2, at: .peer("holder"))
        let other = result("c3", created: 3, at: .peer("other"))
        let copy = StepCandidate(held.record, as: key("c"), at: .remoteCache)
        let choice = StepChoice([nearest, earlier, held, other, copy])
        #expect(choice.ranked(following: .peer("holder"), for: key("d")) == [held, copy, nearest, earlier, other])
        #expect(choice.ranked(following: .peer("other"), for: key("d")).first == other)
        #expect(choice.ranked(following: .peer("gone"), for: key("d")) == choice.ranked)
        let refreshed = result("c4", refreshed: 5)
        #expect(StepChoice([held, refreshed]).ranked(following: .peer("holder"), for: key("d")) == [refreshed])
    }

    @Test func `is one of the build's class before a reused one`() {
        let all = [result("a1"), result("a2", refreshed: 5, for: "other"), result("a3", for: "other")]
        #expect(StepChoice(all).ranked == [all[0], all[1]])
        #expect(StepChoice(Array(all[1...])).refreshedAt == 5)
    }

    @Test(arguments: [(0, 100), (99, 100), (100, 101), (5_000, 5_001), (.max, .max)] as [(Int64, Int64)])
    func `puts a refresh after all known ones, whatever the clocks show`(known: Int64, next: Int64) {
        #expect(StepChoice([result("a1", refreshed: known)]).nextRefresh(at: 100) == next)
    }
}

/// The steps `a` and `b` of one stage, which `c` copies from, and `d` on top of `c`.
@Suite struct `The choice of an image's steps` {
    private static let stages: [Stage] = {
        func index(_ number: Int) -> StageIndex { StageIndex(image: 0, number: number) }
        let run = StageWork.makeDirectory(path: "/a", owner: "")
        let copy = CopyWork(
            source: .stage(index(1)), patterns: ["/a"], destination: "/", destinationIsDirectory: true, owner: nil,
            mode: nil, excludes: [], keepsParents: false, isLinked: false, unpacksArchives: false)
        let works: [(StageWork, StageIndex?)] = [(run, nil), (run, index(0)), (.copy(copy), nil), (run, index(2))]
        return works.map { work, parent in
            Stage(
                title: StageTitle(image: "app", name: "", text: "", place: ""), publicity: .step, parent: parent,
                sources: work.sourceStages, work: work,
                rule: DigestRule(platform: "linux/arm64", keyword: "", inputs: [])
            )
        }
    }()

    private static let old = [
        result("a1"), result("b1", on: ["a1"]), result("c1", reading: ["a1", "b1"]), result("d1", on: ["c1"]),
    ]

    private func choice(_ candidates: [StepCandidate]) -> ImageChoice {
        ImageChoice(Self.stages, digests: "abcd".map { StageDigest(of: [String($0)]) }, candidates: candidates)
    }

    /// By step, as a build takes them.
    private func hits(_ candidates: [StepCandidate]) -> [StepCandidate?] {
        let choice = choice(candidates)
        var chains = LayerChains()
        var hits: [StepCandidate?] = []
        for (number, stage) in Self.stages.enumerated() {
            chains.begin(stage)
            let best = stage.parent.map { hits[$0.number] == nil } == true ? nil : choice.best(number, on: chains)
            hits.append(best?.isAvailable == true ? best : nil)
            if let hit = hits[number] { chains.add(hit.record.layer) }
        }
        return hits
    }

    @Test func `has a copy without the stage that it read`() {
        #expect(hits(Array(Self.old[2...])) == [nil, nil, Self.old[2], Self.old[3]])
    }

    @Test func `has no copy that hides a refresh`() {
        let refreshed = result("a2", refreshed: 5)
        #expect(hits(Self.old + [refreshed]) == [refreshed, nil, nil, nil])
    }

    @Test func `has a copy whose refreshed source is known only by name`() {
        let names = [result("a2", refreshed: 5, isAvailable: false), result("b2", on: ["a2"], isAvailable: false)]
        let copy = result("c2", reading: ["a2", "b2"], at: .remoteCache)
        #expect(hits(Self.old + names + [copy]) == [nil, nil, copy, nil])
    }

    @Test func `takes a refreshed copy of other layers as a refresh of its source`() {
        let copy = result("c2", reading: ["a2", "b2"], refreshed: 5, at: .remoteCache)
        #expect(hits(Self.old + [copy]) == [nil, nil, copy, nil])
        #expect(choice(Self.old + [copy]).choice(of: 0).refreshedAt == 5)
    }

    @Test func `prefers the duplicate that later steps are cached on`() {
        let far = [
            result("a2", at: .remoteCache), result("b2", on: ["a2"], at: .remoteCache),
            result("c2", reading: ["a2", "b2"], at: .remoteCache), result("d2", on: ["c2"], at: .remoteCache),
        ]
        #expect(hits(Self.old.dropLast() + far) == far)
    }

    /// A few runs of each step, each on any runs of its inputs.
    private func drawn(_ random: inout SeededGenerator) -> [StepCandidate] {
        (0..<Int.random(in: 1...14, using: &random)).map { _ in
            let names = "abcd".map { "\($0)\(Int.random(in: 1...2, using: &random))" }
            let step = Int.random(in: 0...3, using: &random)
            return result(
                names[step], on: step % 2 == 1 ? [names[step - 1]] : [], reading: step == 2 ? Array(names[...1]) : nil,
                refreshed: max(Int64.random(in: -4...2, using: &random), 0),
                created: .random(in: 1...2, using: &random),
                at: places[Int.random(in: places.indices, using: &random)],
                isAvailable: Int.random(in: 0...4, using: &random) > 0)
        }
    }

    @Test func `does not depend on the order of the answers, and undoes no refresh`() {
        var random = SeededGenerator(seed: 82)
        var hitCounts = [0, 0, 0, 0]
        for _ in 0..<2_000 {
            let all = drawn(&random)
            let chosen = hits(all)
            #expect(hits(all.shuffled(using: &random)) == chosen)
            func current(_ step: String) -> [StepRecord] {
                let records = all.filter { $0.key == StageDigest(of: [step]) }.map(\.record)
                return records.filter { one in records.allSatisfy { $0.refreshedAt <= one.refreshedAt } }
            }
            for (number, step) in ["a", "b", "c", "d"].enumerated() {
                guard let hit = chosen[number] else { continue }
                hitCounts[number] += 1
                #expect(current(step).contains(hit.record))
            }
            guard let copy = chosen[2], (current("a") + current("b")).contains(where: { $0.refreshedAt > 0 }) else {
                continue
            }
            let sources = current("a").flatMap { first in
                current("b").map { BlobDigest.chain([first, $0].compactMap { $0.layer?.diffID }) }
            }
            #expect(sources.contains(copy.record.sources[0]))
        }
        #expect(hitCounts.allSatisfy { $0 > 50 }, "\(hitCounts)")
    }
}
