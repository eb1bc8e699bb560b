// Records of steps as the store has them.
import Digests
import Stages
import Testing

@Suite struct `The record of a step` {
    @Test(arguments: [("empty none none", 0), ("refreshed 1800000000000 empty any", 1_800_000_000_000)])
    func `is read and written with or without the time of a refresh`(text: String, time: Int64) {
        let step = StepRecord(stored: Array("details\n\(text)".utf8))
        #expect(step?.refreshedAt == time && step?.text == Array(text.utf8))
        #expect(step?.createdAt == nil && step?.keys == [])
    }

    @Test func `keeps the ID of its writes to cache mounts`() {
        let text = "refreshed 5 wrote \(BlobDigest(of: [1])) empty any"
        let step = StepRecord(text: Array(text.utf8))
        #expect(step?.cacheWrite == BlobDigest(of: [1]) && step?.text == Array(text.utf8))
    }

    @Test func `has its time and keys before the text, and skips details of later releases`() {
        let keys = ["a", "b"].map { StageDigest(of: [$0]) }
        let stored = "details created 7 keys \(keys[0].hex),\(keys[1].hex)\nempty any"
        let step = StepRecord(stored: Array(stored.replacing(" keys", with: " later x keys").utf8))
        #expect(step?.createdAt == 7 && step?.keys == keys && step?.stored == Array(stored.utf8))
    }

    @Test(arguments: ["0", "-1", "soon", "9000000000000000"]) func `has no time that an image could not have`(
        time: String
    ) {
        let step = StepRecord(stored: Array("details created \(time)\nempty any".utf8))
        #expect(step != nil && step?.createdAt == nil)
    }

    @Test(arguments: [
        "", "empty any", "details", "details\n", "details\nwrote x empty any", "details\nrefreshed",
        "details\nrefreshed soon empty any", "details\nrefreshed 5",
    ])
    func `of another form is a cache miss`(text: String) { #expect(StepRecord(stored: Array(text.utf8)) == nil) }
}
