// Whether a ledger kept its word: all that its callers were told must fit one order of their calls.

/// The calls of one digest, each carried out at one moment between its begin and its end (Herlihy and Wing 1990). The
/// search for an order is Wing and Gong's (1993), which remembers where it has been, as Lowe's does (2017).
package struct LedgerHistory: Sendable {
    private let calls: [LedgerCall]

    package init(_ calls: [LedgerCall]) { self.calls = calls.sorted { $0.begin < $1.begin } }

    /// What can't have been so, digest by digest; empty for a right ledger.
    package static func troubles(_ calls: [LedgerCall]) -> [String] {
        Dictionary(grouping: calls, by: \.digest).sorted { $0.key < $1.key }.compactMap { digest, calls in
            LedgerHistory(calls).trouble.map { "\(digest): \($0)" }
        }
    }

    /// A state of the search.
    private struct Place: Hashable {
        /// By the calls' places in `calls`.
        var isDone: [Bool]
        var list: LedgerCall.List = []
    }

    /// Nil when there is an order; otherwise how far the best one came.
    package var trouble: String? {
        var open = [settled(Place(isDone: calls.map { _ in false }))]
        var seen = Set(open)
        var furthest = open[0]
        while let place = open.popLast() {
            if isComplete(place) { return nil }
            if count(place) > count(furthest) { furthest = place }
            for index in possible(place) {
                guard let list = calls[index].what.carriedOut(on: place.list), list != place.list else { continue }
                var next = place
                next.isDone[index] = true
                next.list = list
                next = settled(next)
                if seen.insert(next).inserted { open.append(next) }
            }
        }
        let stuck = possible(furthest).map { "\n  \(calls[$0])" }.joined()
        return
            "after \(count(furthest)) of \(calls.count) calls the list is \(furthest.list), and none of these can be "
            + "next:\(stuck)"
    }

    /// Carries out what only reads. It never stands in another call's way, so no other order needs to be tried for it.
    private func settled(_ place: Place) -> Place {
        var place = place
        while true {
            let reading = possible(place).filter { index in
                calls[index].end != nil && calls[index].what.carriedOut(on: place.list) == place.list
            }
            guard !reading.isEmpty else { return place }
            for index in reading { place.isDone[index] = true }
        }
    }

    /// Calls that began before all others ended: one of them is next.
    private func possible(_ place: Place) -> [Int] {
        var first = Int64.max
        for index in calls.indices where !place.isDone[index] { first = min(first, calls[index].end ?? .max) }
        return calls.indices.filter { !place.isDone[$0] && calls[$0].begin <= first }
    }

    private func isComplete(_ place: Place) -> Bool {
        calls.indices.allSatisfy { place.isDone[$0] || calls[$0].end == nil }
    }

    private func count(_ place: Place) -> Int { place.isDone.count { $0 } }
}
