// Which snapshots of a cache mount a step may start from, and which ones a host keeps.
import Digests
import Stages
import Testing

@Suite struct `Snapshots of a cache` {
    private static let cache = id("cache")
    private var snapshots = MountSnapshots()

    private static func id(_ name: some StringProtocol) -> BlobDigest { BlobDigest(of: Array(name.utf8)) }

    private static func need(_ writes: [String]) -> CacheMountNeed {
        CacheMountNeed(cache: cache, writes: writes.map { id($0) })
    }

    private func tips(_ step: String, needing writes: String...) -> [BlobDigest] {
        snapshots.tips(for: Self.need(writes), in: Self.cache, step: Self.id(step)).map(\.id)
    }

    private func base(_ writes: String...) -> BlobDigest? { snapshots.base(for: Self.need(writes), in: Self.cache)?.id }

    /// The first letter of the run's name is its step. It starts from its best tip, unless `parent` is given.
    private mutating func run(_ name: String, needing writes: String..., on parent: String? = nil, at time: Int64 = 0) {
        let (need, step) = (Self.need(writes), Self.id(name.prefix(1)))
        let base = snapshots.base(for: need, in: Self.cache)
        let start =
            parent.flatMap { snapshots[Self.id($0)] } ?? snapshots.tips(for: need, in: Self.cache, step: step).first
            ?? base
        var snapshot =
            start.map { MountSnapshot(id: Self.id(name), from: $0, continuing: base, by: step) }
            ?? MountSnapshot(id: Self.id(name), directory: Self.cache, generation: 0)
        snapshot.step = step
        snapshot.usedAt = time
        snapshot.summary.needed = snapshots.names(of: need.writes)
        snapshots[snapshot.id] = snapshot
    }

    @Test mutating func `warm a reader with what later readers left, and never with another run of its writer`() {
        run("w1")
        run("r1", needing: "w1")
        run("s1", needing: "r1")
        #expect(tips("r", needing: "w1") == [Self.id("s1")])
        run("w2")
        #expect(snapshots[Self.id("w2")]?.parents.first == Self.id("s1"))
        run("r2", needing: "w2")
        #expect(tips("r", needing: "w1") == [Self.id("s1")] && base("w1") == Self.id("w1"))
        #expect(tips("x") == [Self.id("r2")])
    }

    @Test mutating func `that forked are all tips, and a step's own comes first`() {
        run("a1")
        for name in ["a2", "b1", "c1"] { run(name, on: "a1") }
        run("d1", on: "b1")
        #expect(tips("b") == ["d1", "c1", "a2"].map(Self.id) && tips("a") == ["a2", "d1", "c1"].map(Self.id))
        let (one, other) = (snapshots.all[1], snapshots.all[4])
        #expect(snapshots.fork(of: one, other).ancestor?.id == Self.id("a1"))
    }

    @Test mutating func `cover independent writers only if one ran directly on the other`() {
        run("q1")
        run("p1", needing: "q1")
        run("q2", needing: "p1")
        run("p2", needing: "q2")
        #expect(base("p1", "q1") == Self.id("p1") && base("p1", "q2") == Self.id("q2"))
        #expect(base("p2", "q1") == nil)
        #expect(tips("r", needing: "p1") == [Self.id("q2")] && tips("r", needing: "q1") == [Self.id("p1")])
    }

    @Test mutating func `are found by the image that their step was published as`() {
        run("p1")
        run("q1", needing: "p1")
        for name in ["p1", "q1"] {
            _ = snapshots.answer(.init(cache: Self.cache, writes: [Self.id(name)], alias: Self.id("image " + name)))
        }
        #expect(base("image p1") == Self.id("p1") && base("image p1", "image q1") == Self.id("q1"))
    }

    @Test mutating func `are kept by their last use, and one that was removed joins the others`() {
        run("w1", at: 100)
        for number in 1...40 { run("r\(number)", needing: "w1", at: Int64(number)) }
        snapshots.removeSurplus(now: 100)
        #expect(snapshots.all.count == 41)
        snapshots.removeSurplus(now: 1 << 40)
        #expect(snapshots.all.map(\.id) == (["w1"] + (33...40).map { "r\($0)" }).map(Self.id))
        #expect(tips("x") == [Self.id("r40")])
        snapshots.generation = 1
        snapshots.removeSurplus(now: 1 << 40)
        #expect(snapshots.all.isEmpty)
    }

    @Test(arguments: [
        ([1, 1, 1, 1, 1, 1, 1, 1], 0), ([1, 1, 1, 1, 1, 1, 5, 900, 9_000], 7), ([9, 9, 9, 9, 9, 9, 9, 9, 99], 9),
    ])
    func `are squashed down to a much larger layer`(sizes: [Int64], count: Int) {
        var snapshot = MountSnapshot(id: Self.cache, directory: Self.cache, generation: 0)
        snapshot.layers = sizes.map { .init(name: Self.cache, entryCount: $0, byteCount: $0, fingerprint: 0, boot: 0) }
        #expect(snapshot.squashCount == count)
    }

    @Test func `leave a layer of many empty files alone, unless much was written above it`() {
        func count(above bytes: Int64) -> Int {
            var snapshot = MountSnapshot(id: Self.cache, directory: Self.cache, generation: 0)
            snapshot.layers = (Array(repeating: (1, bytes), count: 8) + [(300_000, 0)]).map {
                .init(name: Self.cache, entryCount: $0, byteCount: $1, fingerprint: 0, boot: 0)
            }
            return snapshot.squashCount
        }
        #expect(count(above: 10) == 8 && count(above: 1 << 30) == 9)
    }
}
