// Entries of the step cache as the store has them.
import Stages
import Testing

@testable import Executor

@Suite struct `An entry of the step cache` {
    @Test(arguments: [("empty none none", 0), ("refreshed 1800000000000 empty any", 1_800_000_000_000)])
    func `is read and written with or without the time of a refresh`(text: String, time: Int64) {
        let step = RememberedStep(record: Array(text.utf8))
        #expect(step?.refreshedAt == time && step?.record == Array(text.utf8))
    }

    @Test(arguments: ["refreshed", "refreshed soon empty any", "refreshed 5"])
    func `of another form is a cache miss`(text: String) { #expect(RememberedStep(record: Array(text.utf8)) == nil) }
}
