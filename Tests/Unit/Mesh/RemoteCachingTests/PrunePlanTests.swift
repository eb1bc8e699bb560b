// Which entries `weft cache prune` deletes, and how it counts their bytes.
import Digests
import Images
import Testing

@testable import RemoteCaching

@Suite struct `A plan to prune a remote cache` {
    /// Each layer has 10 bytes.
    private func image(_ layers: [String], _ annotations: [String: String]) -> ManifestDocument {
        let config = Descriptor(mediaType: .dockerLayerGzip, digest: Sample.digest("config"), size: 0)
        return .image(
            Manifest(config: config, layers: layers.map { Sample.blob($0).descriptor }, annotations: annotations))
    }

    /// Each letter of an entry's name is a layer.
    private func prune(_ uses: [String: Int], since: Int64? = nil, bytes: Int64? = nil) -> PrunePlan {
        let entries = uses.compactMap { name, time in
            PrunePlan.Entry(Sample.digest(name), image(name.map { String($0) }, ["weft.cache.used": "\(time)"]))
        }
        return PrunePlan(entries, RemoteCacheLimits(usedSince: since, bytes: bytes, now: 10))
    }

    @Test func `deletes the least recently used, by age or by size`() {
        let uses = ["a": 1, "b": 2, "c": 3]
        for plan in [prune(uses, since: 2), prune(uses, bytes: 20), prune(uses, since: 1, bytes: 29)] {
            #expect(plan.kept == [Sample.digest("c"), Sample.digest("b")])
            #expect(plan.deleted == [Sample.digest("a")])
        }
    }

    @Test func `counts a shared blob once, as kept`() {
        let plan = prune(["ab": 3, "ac": 2, "ad": 1], bytes: 30)
        #expect(plan.keptBytes == 30)
        #expect(plan.deletedBytes == 10)
    }

    @Test func `keeps older entries beside one that is too large or from the future`() {
        #expect(prune(["a": 1, "bcd": 2, "e": 100_000], bytes: 20).kept == [Sample.digest("a")])
    }

    @Test func `deletes what is obsolete whatever its age`() throws {
        var entry = try #require(PrunePlan.Entry(Sample.digest("a"), image(["a"], ["weft.cache.used": "10"])))
        entry.isObsolete = true
        #expect(
            PrunePlan([entry], RemoteCacheLimits(usedSince: 0, bytes: nil, now: 10)).deleted == [Sample.digest("a")])
    }

    @Test(arguments: ["", "soon", "-9223372036854775808", "99999999999999999999"])
    func `takes a damaged time of use for none`(time: String) {
        #expect(PrunePlan.Entry(Sample.digest("a"), image(["a"], ["weft.cache.used": time]))?.usedAt == 0)
    }

    @Test func `keeps the lower steps of one build`() {
        #expect(prune(["a": 1, "ab": 1, "abc": 1], bytes: 20).deleted == [Sample.digest("abc")])
    }

    @Test func `takes damaged entries, and no document of another program`() {
        let digest = Sample.digest("a")
        #expect(PrunePlan.Entry(digest, image(["a"], ["weft.cache.entry": "?"]))?.usedAt == 0)
        let others: [ManifestDocument?] = [nil, image(["a"], [:]), .index(ManifestIndex(manifests: []))]
        for document in others { #expect(PrunePlan.Entry(digest, document)?.manifest == nil) }
    }
}
