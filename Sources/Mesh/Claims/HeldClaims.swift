// Refreshes the claims that this node holds, and releases them when their requests end.
package import Gossip
package import MeshProtocol

/// This pure state machine decides which refreshes and releases are due, and batches them by home. A claim follows its
/// digest to a new home, and a release is retried until a home acknowledges it or the claim has expired anyway.
package struct HeldClaims: Sendable {
    package enum Event: Sendable {
        /// A request begins to run. `isKnown`: its home has just granted the claim.
        case began(HeldClaim, isKnown: Bool)
        /// A request ended or stopped waiting. The release is retried until a home acknowledges it.
        case ended(ClaimRelease)
        case viewed(Homes)
        case tick
        /// A home acknowledged these releases.
        case released(home: NodeName, [ClaimRelease])
        case unheard(home: NodeName)
    }

    package enum Effect: Hashable, Sendable {
        case refresh(home: NodeName, [HeldClaim])
        case release(home: NodeName, [ClaimRelease])
    }

    private struct Held: Sendable {
        let claim: HeldClaim
        /// The home and time of the last refresh, or nil if one is due.
        var said: (home: NodeName, at: Duration)?
    }

    private struct Ending: Sendable {
        let release: ClaimRelease
        let since: Duration
        var saidAt: Duration?
    }

    /// The interval between refreshes.
    package static let refreshInterval = Duration.seconds(2)
    /// The interval between retries of a release.
    package static let releaseInterval = Duration.seconds(1)
    /// Claims of one message; those beyond go in another.
    package static let batchMax = ClaimQuery.batchMax

    private let deadAfter: Duration
    private var homes = Homes.none
    private var held: [UInt64: Held] = [:]
    private var endings: [UInt64: Ending] = [:]

    /// - Parameter deadAfter: the homes' expiry time, after which a release is no longer needed.
    package init(deadAfter: Duration = ClaimLimits().deadAfter) { self.deadAfter = deadAfter }

    package var isEmpty: Bool { held.isEmpty && endings.isEmpty }

    /// Returns the claim of this node's earliest request that builds the step.
    func claim(of key: ClaimKey) -> HeldClaim? {
        held.values.map(\.claim).filter { $0.want.key == key }.min { $0.number < $1.number }
    }

    package mutating func step(_ event: Event, at now: Duration) -> [Effect] {
        switch event {
        case .began(let claim, let isKnown):
            held[claim.number] = Held(claim: claim, said: isKnown ? home(of: claim.want.key).map { ($0, now) } : nil)
            // A claim that was just granted needs no refresh yet.
            if isKnown { return [] }
        case .ended(let release):
            held[release.number] = nil
            endings[release.number] = Ending(release: release, since: now)
            return releases(at: now)
        case .viewed(let homes): self.homes = homes
        case .tick: break
        case .released(_, let releases):
            for release in releases { endings[release.number] = nil }
            return []
        case .unheard(let home):
            for number in held.keys where held[number]?.said?.home == home { held[number]?.said = nil }
            return []
        }
        return releases(at: now) + refreshes(at: now)
    }

    private func home(of key: ClaimKey) -> NodeName? { homes.home(of: key.homeBytes) }

    // MARK: What is due

    /// When one claim is due at a home, all claims of that home are refreshed together.
    private mutating func refreshes(at now: Duration) -> [Effect] {
        var byHome: [NodeName: [UInt64]] = [:]
        var due: Set<NodeName> = []
        for (number, held) in held {
            guard let home = home(of: held.claim.want.key) else { continue }
            byHome[home, default: []].append(number)
            if held.said.map({ $0.home != home || now - $0.at >= Self.refreshInterval }) ?? true { due.insert(home) }
        }
        var effects: [Effect] = []
        for home in due.sorted() {
            let numbers = byHome[home, default: []].sorted()
            for number in numbers { held[number]?.said = (home, now) }
            effects += numbers.compactMap { held[$0]?.claim }.batches.map { .refresh(home: home, $0) }
        }
        return effects
    }

    private mutating func releases(at now: Duration) -> [Effect] {
        var byHome: [NodeName: [ClaimRelease]] = [:]
        for (number, ending) in endings {
            // The home expires a claim that is not refreshed.
            guard now - ending.since < deadAfter, let home = home(of: ending.release.key) else {
                endings[number] = nil
                continue
            }
            guard ending.saidAt.map({ now - $0 >= Self.releaseInterval }) ?? true else { continue }
            endings[number]?.saidAt = now
            byHome[home, default: []].append(ending.release)
        }
        return byHome.sorted { $0.key < $1.key }.flatMap { home, releases in
            releases.sorted { $0.number < $1.number }.batches.map { .release(home: home, $0) }
        }
    }
}

extension Array {
    fileprivate var batches: [[Element]] {
        stride(from: 0, to: count, by: HeldClaims.batchMax).map {
            Array(self[$0..<Swift.min($0 + HeldClaims.batchMax, count)])
        }
    }
}
