// Handles time at a home: claims expire, the process is paused, and digests move to other homes.
import Gossip
import MeshProtocol

/// These counters are the metrics of one home. No decision depends on them.
package struct ClaimTableCounts: Hashable, Sendable {
    /// Claims that were granted exclusively.
    package internal(set) var granted = 0
    /// Claims that were granted beside another holder: to copies, and to requests of the same build.
    package internal(set) var copies = 0
    /// Requests that had to wait for another holder.
    package internal(set) var waited = 0
    /// Waiting requests that were told which node has the result.
    package internal(set) var shared = 0
    /// Holders that registered with a refresh, as after a change of homes.
    package internal(set) var registered = 0
    /// Registered holders that found the claim held by another build.
    package internal(set) var rivals = 0
    /// Holders that expired.
    package internal(set) var died = 0
    /// Requests that were refused because a limit was reached.
    package internal(set) var full = 0

    package init() {}
}

extension ClaimTable {
    // MARK: Homes

    func isHome(of key: ClaimKey) -> Bool { views.last?.homes.home(of: key.homeBytes) == own }

    /// Whether this node has been the key's home for `settleTime`. Only then can it assume that it knows all holders.
    func isSettled(_ key: ClaimKey) -> Bool {
        let bytes = key.homeBytes
        return views.allSatisfy { $0.homes.home(of: bytes) == own }
    }

    /// Redirects the waiters of digests that have moved to another home. Their holders are left to expire.
    mutating func view(_ homes: Homes) -> [Effect] {
        views.append((now, homes))
        mergeViews()
        var effects: [Effect] = []
        for key in entries.keys.filter({ !isHome(of: $0) }).sorted() {
            effects += (entries[key]?.waiters ?? []).map { .tell($0.claimant, key, .notHome) }
            entries[key]?.waiters = []
            if entries[key]?.holders.isEmpty == true { entries[key] = nil }
        }
        return effects
    }

    /// Too many changes at once count as a time in which this node was no home at all.
    private mutating func mergeViews() {
        while views.count > limits.viewsMax {
            views[0].homes = Homes.none
            views.remove(at: 1)
        }
    }

    /// Forgets views whose successors have been there for long enough.
    mutating func forgetViews() {
        while views.count > 1, now - views[1].since >= limits.settleTime { views.removeFirst() }
    }

    // MARK: Time

    /// A paused node received nothing, and other homes may have taken over. So the pause expires no claim, and the node
    /// counts as a new home of all its digests.
    mutating func notePause(until time: Duration) {
        let gap = time - now
        guard gap > limits.pauseMax, let homes = views.last?.homes else { return }
        for key in entries.keys {
            for place in entries[key]?.holders.indices ?? 0..<0 { entries[key]?.holders[place].seenAt += gap }
            for place in entries[key]?.waiters.indices ?? 0..<0 { entries[key]?.waiters[place].seenAt += gap }
        }
        views = [(time, Homes.none), (time, homes)]
    }

    /// Drops expired holders and waiters, and grants each claim that is free and settled to its next waiter.
    mutating func expire(_ keys: [ClaimKey]) -> [Effect] {
        results.expire(at: now)
        ended.expire(at: now)
        var effects: [Effect] = []
        for key in keys.filter({ entries[$0].map(isDue) ?? false }).sorted() {
            guard var entry = entries[key] else { continue }
            let count = entry.holders.count
            entry.holders.removeAll { isDead($0.seenAt) }
            entry.waiters.removeAll { isDead($0.seenAt) }
            counts.died += count - entry.holders.count
            entries[key] = entry
            effects += promote(key)
        }
        return effects
    }

    private func isDue(_ entry: Entry) -> Bool {
        entry.holders.isEmpty || entry.holders.contains { isDead($0.seenAt) }
            || entry.waiters.contains { isDead($0.seenAt) }
    }

    private func isDead(_ seenAt: Duration) -> Bool { now - seenAt >= limits.deadAfter }
}
