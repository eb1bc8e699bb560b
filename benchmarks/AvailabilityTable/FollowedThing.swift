// One thing that one node got, and when each of the others knew that.

struct FollowedThing {
    let owner: Int
    let fingerprint: UInt64
    private let start: Int64
    private var isKnown: [Bool]
    /// Nanoseconds, ascending: one for each node that knows.
    private var times: [Int64] = []

    init(_ fingerprint: UInt64, of owner: Int, to nodes: Int, at time: Int64) {
        self.owner = owner
        self.fingerprint = fingerprint
        start = time
        isKnown = [Bool](repeating: false, count: nodes)
    }

    private var others: Int { isKnown.count - 1 }

    var isKnownToAll: Bool { times.count == others }

    mutating func note(_ node: Int, at time: Int64) {
        guard !isKnown[node] else { return }
        isKnown[node] = true
        times.append(time)
    }

    /// Virtual seconds until this part of the others knew; infinity when it does not yet.
    func seconds(until part: Double) -> Double {
        let wanted = max(Int((Double(others) * part).rounded(.up)), 1)
        return times.count < wanted ? .infinity : Double(times[wanted - 1] - start) / 1e9
    }
}
