// Entries of the step cache as the store has them.
import Digests
import Stages
import Testing

@testable import Executor

@Suite struct `An entry of the step cache` {
    @Test(arguments: [("empty none none", 0), ("refreshed 1800000000000 empty any", 1_800_000_000_000)])
    func `is read and written with or without the time of a refresh`(text: String, time: Int64) {
        let step = RememberedStep(record: Array(text.utf8))
        #expect(step?.refreshedAt == time && step?.record == Array(text.utf8))
    }

    @Test func `keeps the ID of its writes to cache mounts`() {
        let text = "refreshed 5 wrote \(BlobDigest(of: [1])) empty any"
        let step = RememberedStep(record: Array(text.utf8))
        #expect(step?.cacheWrite == BlobDigest(of: [1]) && step?.record == Array(text.utf8))
    }

    @Test(arguments: ["wrote x empty any", "refreshed", "refreshed soon empty any", "refreshed 5"])
    func `of another form is a cache miss`(text: String) { #expect(RememberedStep(record: Array(text.utf8)) == nil) }
}
