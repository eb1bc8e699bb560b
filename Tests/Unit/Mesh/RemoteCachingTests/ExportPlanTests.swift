// What an export adds to a remote cache.
import Digests
import Stages
import Testing

@testable import RemoteCaching

@Suite struct `The plan of an export` {
    /// Each step is built on the one before it. Gives the new entries and the inputs of each batch.
    private func plan(
        _ steps: [RemoteCacheEntry], beside cached: [RemoteCacheEntry] = [], inImage: Int? = nil, isFresh: Bool = true
    )
        -> [[RemoteCacheEntry]]
    {
        var used: [StageDigest: UsedSteps.Step] = [:]
        for (number, entry) in steps.enumerated() {
            used[entry.keys[0]] = UsedSteps.Step(
                record: entry.record, layer: entry.record?.layer, inputs: steps[..<number].suffix(1).map { $0.keys[0] },
                isInImage: number == inImage, entries: [entry])
        }
        let cache = RemoteCacheLookup(entries: Dictionary(grouping: cached) { $0.keys[0] })
        let plan = ExportPlan(used, in: steps.map { $0.keys[0] }, hasAllSteps: inImage == nil, beside: cache) { _ in
            isFresh
        }
        return plan.batches.flatMap { [$0.new, $0.inputs] }
    }

    private let steps = ["a", "b", "c"].map { Sample.entry($0) }

    @Test func `has what the cache lacks, with the steps below it`() {
        #expect(plan(steps, beside: steps) == [])
        #expect(plan(steps, beside: Array(steps[..<2])) == [[steps[2]], [steps[1], steps[0]]])
        #expect(
            plan(steps, beside: [steps[0], Sample.entry("b", result: "other"), steps[2]]) == [[steps[1]], [steps[0]]])
        #expect(plan(steps, beside: steps, isFresh: false) == [steps, []])
    }

    @Test func `names the steps outside the image without their layers`() {
        #expect(plan(steps, inImage: 1) == [[steps[1]], [steps[0].omitting]])
    }

    @Test func `leaves out what a refresh has outdated, and the steps above it`() {
        #expect(plan(steps, beside: [Sample.entry("b", refreshedAt: 1).omitting]) == [[steps[0]], []])
    }

    @Test func `carries a refresh even of a step that it leaves out`() {
        let refreshed = Sample.entry("b", refreshedAt: 1)
        let found = plan([steps[0], refreshed], beside: [Sample.entry("a", refreshedAt: 1), steps[1]])
        #expect(found == [[refreshed.omitting], [steps[0].omitting]])
    }

    @Test func `keeps the time of the first writer of a result`() {
        var (early, late) = (steps[0], steps[0])
        early.updateRecord { $0.createdAt = 1 }
        late.updateRecord { $0.createdAt = 2 }
        #expect(plan([late], beside: [early]) == [])
        #expect(plan([late], beside: [early], isFresh: false) == [[early], []])
        #expect(plan([early], beside: [late]) == [[early], []])
    }

    @Test func `splits many steps`() {
        let counts = plan((0..<250).map { Sample.entry("\($0)") }).map(\.count)
        #expect(counts == [100, 0, 100, 64, 50, 64])
    }
}
