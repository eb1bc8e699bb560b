// A limit that callers share.

/// A caller gets one more only while it holds fewer than are free. So one takes at most half, and some stay for newcomers.
struct FairLimit: Sendable {
    let limit: Int
    private(set) var total = 0
    private var held: [String: Int] = [:]

    init(_ limit: Int) { self.limit = limit }

    var callerCount: Int { held.count }

    func count(of caller: String) -> Int { held[caller] ?? 0 }

    /// False when the caller has its share.
    mutating func take(for caller: String) -> Bool {
        guard count(of: caller) < limit - total else { return false }
        held[caller, default: 0] += 1
        total += 1
        return true
    }

    mutating func release(for caller: String) {
        held[caller] = count(of: caller) > 1 ? count(of: caller) - 1 : nil
        total -= 1
    }
}
