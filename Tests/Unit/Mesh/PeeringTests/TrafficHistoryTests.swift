// The bytes that a node has served, by period.
import MeshProtocol
import Testing

@testable import BlobExchange

@Suite struct `The history of served bytes` {
    @Test func `sums the minutes of each period, and forgets them after a week`() {
        var history = TrafficHistory()
        for (minute, bytes) in zip([99, 100, 109, 109, 129, 130] as [Int64], [1, 2, 4, 8, 16, 32] as [Int64]) {
            history.add(bytes, at: minute)
        }
        let query = UsageQuery(start: 100, minutes: 10, count: 3)
        #expect(history.totals(query) == [14, 0, 16])
        #expect(history.totals(UsageQuery(start: 100, minutes: 0, count: 1)) == [0])
        history.add(1, at: 101 + 7 * 24 * 60)
        #expect(history.totals(query) == [12, 0, 16])
    }
}
