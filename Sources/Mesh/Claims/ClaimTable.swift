// Defines a home's table of claims: which request builds each digest, and which requests wait for it.
package import Gossip
package import MeshProtocol

/// The table is a pure state machine with soft state: it lives in memory, and losing it at worst builds a step twice.
///
/// One request holds a claim at a time. The exceptions are declared copies, requests of the same build, and claims that
/// another home granted. Time never goes back: an event with an earlier time counts as happening at the latest time
/// seen.
package struct ClaimTable: Sendable {
    package enum Event: Sendable {
        /// The claimant gets an answer at once, and another when that one was not final. It must ask again before it
        /// expires.
        case asked(Claimant, ClaimWant)
        /// A holder is alive. If this home does not know it, it is registered.
        case refreshed(Claimant, ClaimWant)
        case released(Claimant, ClaimKey, isMade: Bool)
        /// The holder's step moves to another node. A waiter that got the claim might be on a busy node, too.
        case moved(Claimant, ClaimKey)
        case viewed(Homes)
        /// Needed every now and then: see `ClaimLimits.pauseMax`.
        case tick
    }

    package enum Effect: Hashable, Sendable {
        case tell(Claimant, ClaimKey, ClaimAnswer)
    }

    struct Holder: Sendable {
        let claimant: Claimant
        let build: String
        let isCopy: Bool
        var seenAt: Duration
        var isMoving = false
    }

    struct Waiter: Sendable {
        let claimant: Claimant
        let build: String
        var seenAt: Duration
    }

    struct Entry: Sendable {
        /// The earliest holder comes first.
        var holders: [Holder] = []
        var waiters: [Waiter] = []
    }

    /// This key identifies a request that has ended, so that its late messages do not bring the claim back.
    struct Ended: Hashable, Sendable {
        let claimant: Claimant
        let key: ClaimKey
    }

    let own: NodeName
    package let limits: ClaimLimits
    var entries: [ClaimKey: Entry] = [:]
    var results: Recent<ClaimKey, String>
    var ended: Recent<Ended, Bool>
    /// The recent views, oldest first, each with the time at which it began: see `isSettled`.
    var views: [(since: Duration, homes: Homes)]
    var now: Duration
    package internal(set) var counts = ClaimTableCounts()

    package init(own: NodeName, limits: ClaimLimits = ClaimLimits(), at now: Duration) {
        self.own = own
        self.limits = limits
        self.now = now
        results = Recent(max: limits.resultsMax, time: limits.resultTime)
        ended = Recent(max: limits.endedMax, time: limits.deadAfter)
        views = [(now, Homes.none)]
    }

    package mutating func step(_ event: Event, at time: Duration) -> [Effect] {
        notePause(until: time)
        now = max(now, time)
        forgetViews()
        switch event {
        case .asked(let claimant, let want): return expire([want.key]) + ask(claimant, want)
        case .refreshed(let claimant, let want):
            let effects = expire([want.key])
            refresh(claimant, want)
            return effects
        case .released(let claimant, let key, let isMade):
            return expire([key]) + release(claimant, key, isMade: isMade)
        case .moved(let claimant, let key): return expire([key]) + move(claimant, key)
        case .viewed(let homes): return view(homes)
        case .tick: return expire(Array(entries.keys))
        }
    }

    // MARK: Looking

    /// Stages that are claimed or waited for.
    package var claimCount: Int { entries.count }
    package var waiterCount: Int { entries.values.reduce(0) { $0 + $1.waiters.count } }

    package func holders(of key: ClaimKey) -> [Claimant] { entries[key]?.holders.map(\.claimant) ?? [] }

    /// Whether others wait for what the claimant holds.
    func isAwaited(_ key: ClaimKey, from claimant: Claimant) -> Bool {
        guard let entry = entries[key], entry.holders.contains(where: { $0.claimant == claimant }) else { return false }
        return !entry.waiters.isEmpty
    }

    /// The current answer for a waiter.
    package func answer(of key: ClaimKey) -> ClaimAnswer {
        guard let first = entries[key]?.holders.first else { return .settling }
        return .held(by: first.claimant.node, build: first.build)
    }

    // MARK: Asking

    private mutating func ask(_ claimant: Claimant, _ want: ClaimWant) -> [Effect] {
        let key = want.key
        func tell(_ answer: ClaimAnswer) -> [Effect] { [.tell(claimant, key, answer)] }
        guard isHome(of: key), ended[Ended(claimant: claimant, key: key)] == nil else { return tell(.notHome) }
        let entry = entries[key] ?? Entry()
        if let place = entry.holders.firstIndex(where: { $0.claimant == claimant }) {
            entries[key]?.holders[place].seenAt = now
            return tell(.granted)
        }
        if let node = results[key], !want.refusesResults, !want.isCopy {
            drop(waiter: claimant, key)
            return tell(.made(at: node))
        }
        if let place = entry.holders.firstIndex(where: { $0.isMoving && $0.build == want.build }) {
            entries[key]?.holders[place] = Holder(claimant: claimant, build: want.build, isCopy: false, seenAt: now)
            drop(waiter: claimant, key)
            return tell(.granted)
        }
        if want.isCopy || entry.holders.contains(where: { $0.build == want.build }) {
            return tell(hold(claimant, want, isCopy: true) ? .granted : .full)
        }
        guard wait(claimant, want) else { return tell(.full) }
        let effects = promote(key)
        return effects.isEmpty ? tell(answer(of: key)) : effects
    }

    /// Returns false when a limit is reached.
    private mutating func hold(_ claimant: Claimant, _ want: ClaimWant, isCopy: Bool) -> Bool {
        let count = entries[want.key]?.holders.count ?? 0
        guard count < limits.holdersMax, entries[want.key] != nil || entries.count < limits.claimsMax else {
            counts.full += 1
            return false
        }
        drop(waiter: claimant, want.key)
        entries[want.key, default: Entry()].holders.append(
            Holder(claimant: claimant, build: want.build, isCopy: isCopy, seenAt: now))
        if isCopy { counts.copies += 1 }
        return true
    }

    private mutating func wait(_ claimant: Claimant, _ want: ClaimWant) -> Bool {
        let entry = entries[want.key] ?? Entry()
        if let place = entry.waiters.firstIndex(where: { $0.claimant == claimant }) {
            entries[want.key]?.waiters[place].seenAt = now
            return true
        }
        guard entry.waiters.count < limits.waitersMax, entries[want.key] != nil || entries.count < limits.claimsMax
        else {
            counts.full += 1
            return false
        }
        if !entry.holders.isEmpty { counts.waited += 1 }
        entries[want.key, default: Entry()].waiters.append(
            Waiter(claimant: claimant, build: want.build, seenAt: now))
        return true
    }

    /// Grants a free claim to the request that has waited longest.
    mutating func promote(_ key: ClaimKey) -> [Effect] {
        guard let entry = entries[key], entry.holders.isEmpty else { return [] }
        guard let first = entry.waiters.first else {
            entries[key] = nil
            return []
        }
        guard isSettled(key) else { return [] }
        entries[key]?.waiters.removeFirst()
        entries[key]?.holders = [
            Holder(claimant: first.claimant, build: first.build, isCopy: false, seenAt: now)
        ]
        counts.granted += 1
        return [.tell(first.claimant, key, .granted)]
    }

    mutating func drop(waiter claimant: Claimant, _ key: ClaimKey) {
        entries[key]?.waiters.removeAll { $0.claimant == claimant }
        if let entry = entries[key], entry.waiters.isEmpty, entry.holders.isEmpty { entries[key] = nil }
    }

    // MARK: Holding

    private mutating func refresh(_ claimant: Claimant, _ want: ClaimWant) {
        guard ended[Ended(claimant: claimant, key: want.key)] == nil else { return }
        let holders = entries[want.key]?.holders ?? []
        if let place = holders.firstIndex(where: { $0.claimant == claimant }) {
            entries[want.key]?.holders[place].seenAt = now
            return
        }
        guard hold(claimant, want, isCopy: want.isCopy) else { return }
        counts.registered += 1
        if !want.isCopy, holders.contains(where: { !$0.isCopy && $0.build != want.build }) { counts.rivals += 1 }
    }

    /// The next node may have asked, or even finished, before this arrives.
    private mutating func move(_ claimant: Claimant, _ key: ClaimKey) -> [Effect] {
        guard holders(of: key) == [claimant], results[key] == nil else { return release(claimant, key, isMade: false) }
        ended.add(Ended(claimant: claimant, key: key), true, at: now)
        entries[key]?.holders[0].isMoving = true
        entries[key]?.holders[0].seenAt = now + limits.moveTime - limits.deadAfter
        return []
    }

    private mutating func release(_ claimant: Claimant, _ key: ClaimKey, isMade: Bool) -> [Effect] {
        ended.add(Ended(claimant: claimant, key: key), true, at: now)
        entries[key]?.holders.removeAll { $0.claimant == claimant }
        drop(waiter: claimant, key)
        guard isMade else { return promote(key) }
        results.add(key, claimant.node, at: now)
        let waiters = entries[key]?.waiters ?? []
        entries[key]?.waiters = []
        counts.shared += waiters.count
        return waiters.map { .tell($0.claimant, key, .made(at: claimant.node)) } + promote(key)
    }
}
