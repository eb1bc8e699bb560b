// Pruning never lets a reader find a result that a refresh has outdated, wherever it stops and whatever is refused.
import Digests
import Images
import TestSupport
import Testing

@testable import RemoteCaching

@Suite struct `The inventory of a remote cache` {
    private struct Segment {
        let log: String
        let entries: [RemoteCacheEntry]
        let item: RemoteCacheInventory.Item
        let manifest: BlobDigest
    }

    private static let names = ["a", "b", "c", "d"]

    private func segment(
        _ entries: [RemoteCacheEntry], scope: String = "", sequence: Int64, usedAt: Int64 = 0, isDamaged: Bool = false
    ) throws -> Segment {
        let (log, contents) = (RemoteCacheTag.log(scope: scope, partition: ""), RemoteCacheSegment(entries))
        let image = try RemoteCacheImage(
            .segment(isRefresh: entries.contains { $0.generation > 0 }, usedAt: usedAt), log: log, sequence: sequence,
            contents: contents.encoded, blobs: contents.blobs)
        let item = RemoteCacheInventory.Item(
            at: image.tag.description, image.manifest.digest, .image(try Sample.manifest(image.manifest.bytes)),
            records: isDamaged ? nil : image.parts[0].bytes)
        return Segment(log: log, entries: entries, item: try #require(item), manifest: image.manifest.digest)
    }

    private func kept(_ segments: [Segment], usedSince: Int64) -> Set<BlobDigest> {
        Set(
            RemoteCacheInventory(segments.map(\.item)).plan(
                RemoteCacheLimits(usedSince: usedSince, bytes: nil, now: 10)
            ).kept)
    }

    @Test func `lets a refresh take only the results of its own log with it`() throws {
        let old = [Sample.entry("a"), Sample.entry("b")]
        let segments = [
            try segment(old, sequence: 1, usedAt: 5), try segment(old, scope: "other", sequence: 1, usedAt: 5),
            try segment([Sample.entry("a", refreshedAt: 1)], sequence: 2, usedAt: 1),
        ]
        #expect(kept(segments, usedSince: 1).count == 3)
        #expect(kept(segments, usedSince: 2) == [segments[1].manifest])
    }

    @Test func `has a damaged refresh deleted after all earlier segments`() throws {
        let segments = [
            try segment([Sample.entry("a")], sequence: 1),
            try segment([Sample.entry("b", refreshedAt: 1)], sequence: 2, isDamaged: true),
            try segment([Sample.entry("c")], sequence: 3),
        ]
        let manifests = segments.map(\.manifest)
        #expect(kept(segments, usedSince: 0) == [manifests[1], manifests[2]])
        let guards = RemoteCacheInventory(segments.map(\.item)).guards
        #expect(guards.nextDeletions(among: [manifests[1], manifests[0]], keeping: [manifests[2]]) == [manifests[0]])
    }

    @Test(arguments: UInt64(0)..<50) func `undoes no refresh`(seed: UInt64) throws {
        var random = SeededNumbers(seed: seed)
        // Segments that outdate each other have no safe order, so with refusals each has one generation.
        let hasRefusals = seed % 2 == 0
        let segments = try (Int64(1)...12).map { sequence in
            let shared = hasRefusals ? Int64.random(in: 0...3, using: &random) : nil
            let entries = Self.names.shuffled(using: &random).prefix(.random(in: 1...2, using: &random)).map {
                Sample.entry($0, result: "\(sequence)", refreshedAt: shared ?? .random(in: 0...3, using: &random))
            }
            return try segment(
                entries, scope: Bool.random(using: &random) ? "" : "other", sequence: sequence,
                usedAt: .random(in: 0...9, using: &random))
        }
        func generations(_ manifests: Set<BlobDigest>) -> [String: Int64] {
            let pairs = segments.filter { manifests.contains($0.manifest) }.flatMap { segment in
                segment.entries.map { (segment.log + $0.keys[0].hex, $0.generation) }
            }
            return Dictionary(pairs, uniquingKeysWith: max)
        }
        let inventory = RemoteCacheInventory(segments.map(\.item))
        let before = generations(Set(segments.map(\.manifest)))
        let plan = inventory.plan(RemoteCacheLimits(usedSince: .random(in: 0...9, using: &random), bytes: nil, now: 10))
        var (open, kept) = (plan.deleted, Set(plan.kept))
        while case let next = inventory.guards.nextDeletions(among: open, keeping: kept), !next.isEmpty {
            open.removeAll(where: next.contains)
            if hasRefusals { kept.formUnion(next.filter { _ in Int.random(in: 0..<4, using: &random) == 0 }) }
            #expect(generations(kept.union(open)).allSatisfy { before[$0] == $1 })
        }
        #expect(open.isEmpty || kept != Set(plan.kept))
    }
}
