// Bytes by the minute in which they were requested, for the last week.
import MeshProtocol

struct TrafficHistory {
    private static let minutesKept: Int64 = 7 * 24 * 60

    private var bytes: [Int64: Int64] = [:]

    mutating func add(_ count: Int64, at minute: Int64) {
        if bytes[minute] == nil { bytes = bytes.filter { $0.key >= minute - Self.minutesKept } }
        bytes[minute, default: 0] += count
    }

    func totals(_ query: UsageQuery) -> [Int64] {
        bytes.reduce(into: Array(repeating: 0, count: Int(query.count))) { totals, entry in
            if let period = query.period(of: entry.key) { totals[period] += entry.value }
        }
    }
}
