// The real coordinator and worker in simulated worlds, seed by seed: whatever happens, the rules hold and it ends.
import MeshSimulation
import TestSupport
import Testing

/// Tests/Simulation/run tells thousands of each, in a release build.
@Suite struct `Seeded builds` {
    private static func check(_ story: SeededStory) { Seeds.check(Seeds.first(50)) { story.trouble(seed: $0) } }

    @Test func `without faults everything is built once, and a second build has nothing to do`() {
        Self.check(.builtTwice)
    }

    @Test(.tags(.slow)) func `broken publications, other builders and lost steps cost work and never a build`() {
        Self.check(.harmlessHistory)
    }

    @Test(.tags(.slow)) func `a build with failures ends with one of them`() { Self.check(.wildHistory) }

    @Test func `a build that keeps going does all that does not depend on a failure`() { Self.check(.keptGoing) }

    @Test func `a failure that images share is the end of each of them`() { Self.check(.sharedFailures) }

    @Test func `a build that is stopped ends, and nothing goes on`() { Self.check(.stoppedBuild) }

    @Test(.tags(.slow)) func `two builders of one project agree on every image`() { Self.check(.twoBuilders) }

    @Test(.tags(.slow)) func `nodes die and come back, and the build is done all the same`() { Self.check(.dyingNodes) }

    @Test func `a cache mount is cold in the first of several commits only`() {
        Seeds.check(Seeds.first(15)) { SeededStory.warmCaches.trouble(seed: $0) }
    }

    @Test(.tags(.slow)) func `a step finds what its ancestors wrote, under moves, drains, kills and eviction`() {
        Self.check(.cacheRule)
    }

    /// No snapshot has the writes of both, or one of them is lost.
    @Test(arguments: [670_162, 670_960, 671_186, 670_377, 700_371] as [UInt64])
    func `a step gets the files of independent writers that are cache hits`(seed: UInt64) {
        #expect(SeededStory.cacheRule.trouble(seed: seed) == nil)
    }

    @Test(.tags(.slow)) func `those stories move snapshots and rerun writers, and catch nodes that ignore needs`()
        throws
    {
        for words in ["moves from", "will run again", "evicts", "drains", "dies", "leaves its queue"] {
            #expect(
                try (0..<UInt64(50)).contains {
                    try SeededStory.cacheRule.tell($0).lines.contains { $0.contains(words) }
                })
        }
        #expect(
            try (0..<UInt64(50)).contains {
                try SeededStory.cacheRuleIgnored.tell($0).violations.contains { $0.contains(" reads ") }
            })
    }

    @Test(.tags(.slow)) func `no stage waits for ever for a warm node that dies or drains`() throws {
        Self.check(.dyingWarmNodes)
        #expect(
            try (0..<UInt64(50)).contains {
                try SeededStory.dyingWarmNodes.tell($0).lines.contains { $0.hasSuffix(" warm") }
            })
    }

    @Test(.tags(.slow)) func `mixed platforms go to native nodes first`() { Self.check(.mixedPlatforms) }

    @Test(.tags(.slow)) func `an image with two platforms is done only with its index`() throws {
        Self.check(.indexes)
        var open = ["/index as ", "the index of image "]
        for seed in UInt64(0)..<300 where !open.isEmpty {
            let lines = try SeededStory.indexes.tell(seed).lines
            open.removeAll { text in lines.contains { $0.contains(text) } }
        }
        #expect(open == [])
    }

    @Test(.tags(.slow), arguments: ["beside a native node", "runs programs for"])
    func `the scenarios of mixed platforms reach emulation by durations and builds without a host`(line: String) throws
    {
        #expect(
            try (0..<UInt64(200)).contains { seed in
                try SeededStory.mixedPlatforms.tell(seed).lines.contains { $0.contains(line) }
            })
    }

    @Test(.tags(.slow), arguments: [SeededStory.chains, .chainsOfTwoBuilders, .chainsOnDyingNodes])
    func `steps that start early end up on the dependency that won`(story: SeededStory) {
        Seeds.check(Seeds.first(15)) { story.trouble(seed: $0) }
    }

    @Test func `the scenarios with chains reach early steps and lost races`() throws {
        var open = [" has early steps of ", "which was published with different files: replanning"]
        for seed in UInt64(0)..<100 where !open.isEmpty {
            let lines = try SeededStory.chains.tell(seed).lines
            open.removeAll { text in lines.contains { $0.contains(text) } }
        }
        #expect(open == [])
    }

    @Test(.tags(.slow)) func `the scenarios with chains reach layers that are lost below early steps`() throws {
        #expect(
            try (0..<UInt64(500)).contains {
                try SeededStory.chainsOnDyingNodes.tell($0).lines.contains { $0.contains("whose layers were lost") }
            })
    }

    @Test func `checks build nothing`() { Self.check(.checks) }

    @Test(.tags(.slow)) func `no image is stale, and a dry run predicts what is reused`() { Self.check(.calmRecords) }

    @Test(.tags(.slow)) func `no image is stale beside other builders`() { Self.check(.harmlessRecords) }

    @Test(.tags(.slow)) func `no image is stale after failures`() { Self.check(.wildRecords) }

    @Test(.tags(.slow)) func `the stories with records reach copies, comparisons and retries`() throws {
        var open = [
            "a run finds no layers", "a publication finds no layers", "the delivery finds no layers",
            "retrying the build", "from the secondary repo", " compares ", "ignores the cache", "predicted a cache hit",
            "predicted a cache miss",
        ]
        for seed in UInt64(0)..<200 where !open.isEmpty {
            let lines = try SeededStory.calmRecords.tell(seed).lines
            open.removeAll { text in lines.contains { $0.contains(text) } }
        }
        #expect(open == [])
    }

    @Test(.tags(.slow), arguments: [SeededStory.calmBranches, .harmlessBranches, .wildBranches])
    func `branches that are built at once end with stages of their own ancestors`(story: SeededStory) {
        Seeds.check(Seeds.first(15)) { story.trouble(seed: $0) }
    }

    @Test(.tags(.slow)) func `the stories with branches reach questions, races and copies`() throws {
        var open = [" asks whether ", ", adopted", "from the secondary repo"]
        for seed in UInt64(0)..<50 where !open.isEmpty {
            let lines = try SeededStory.calmBranches.tell(seed).lines
            open.removeAll { text in lines.contains { $0.contains(text) } }
        }
        #expect(open == [])
    }

    @Test(.tags(.slow)) func `the same seed gives the same trace`() throws {
        for seed in Seeds.first(50) {
            let traces = try (0..<2).map { _ in try SeededStory.wildHistory.tell(seed).lines }
            #expect(traces[0] == traces[1])
            #expect(!traces[0].isEmpty)
        }
    }
}
