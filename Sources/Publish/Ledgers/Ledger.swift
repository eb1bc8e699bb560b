// Defines the ledger, which decides which publication of a stage counts. A lock only saves work.
package import Digests

/// The list has the publications of one digest at one version of the ledger, the oldest first. It holds at most the
/// newest `PublicationLimits.publicationsMax`.
package struct PublicationList: Hashable, Sendable {
    /// The version grows with each change of the list.
    package struct Version: Hashable, Comparable, Sendable {
        package let number: Int64

        package init(_ number: Int64) { self.number = number }

        package static func < (left: Version, right: Version) -> Bool { left.number < right.number }
    }

    package let publications: [Publication]
    package let version: Version

    package init(_ publications: [Publication], version: Version) {
        self.publications = publications
        self.version = version
    }

    package func find(_ id: StageID) -> Publication? { publications.first { $0.id == id } }

    /// The greatest timestamp ever given, rejected ones included.
    package var greatestTimestamp: Int64? { publications.map(\.id.timestamp).max() }

    /// Whether the ledger may have a record of `id` that is too old to be in the list.
    package func mayOmit(_ id: StageID) -> Bool {
        publications.count >= PublicationLimits.publicationsMax && publications.allSatisfy { id < $0.id }
    }

    /// Whether the ledger certainly has such a record: the proposal of `id` lost although the list has not changed.
    package func omits(_ id: StageID, given proposed: Proposed) -> Bool {
        guard case .lost(let list) = proposed else { return false }
        return mayOmit(id) && list.publications == publications
    }
}

/// This is the outcome of a proposal.
package enum Proposed: Hashable, Sendable {
    case won
    /// The list has changed. The value is the current one.
    case lost(PublicationList)
    /// A parent is missing, cleaned or rejected, or has another manifest.
    case parentChanged(StageID)
}

/// A ledger records the publications of one repo. Reads are linearizable, and a proposal is a compare-and-set on its
/// digest's list, so at most one proposal wins on each version.
package protocol Ledger: Sendable {
    /// Returns the ledger's identity, which binds a repo to this one ledger. It is nil for a host's ledger, which may
    /// share a repo with others.
    func epoch() async throws -> String?

    /// Whether the ledger was restored from a backup of the ledger with that epoch.
    func succeeds(_ epoch: String) async throws -> Bool

    /// Throws where nothing could be recorded now, as `propose` would: a ledger that is full still answers who reads.
    func requireReady() async throws

    /// The list has everything that was recorded before the call.
    func publications(of digest: StageDigest) async throws -> PublicationList

    /// Records `publication` if its digest's list is still that of `version` and its parents are as it says. Of one that was
    /// cleaned away the state alone is written: with the same manifest it counts again. One try: when its outcome is unknown
    /// this throws `LedgerError.outcomeUnknown`.
    func propose(_ publication: Publication, on version: PublicationList.Version) async throws -> Proposed

    /// Changes a publication's state, idempotently. Returns the resulting state, which differs from `state` if the
    /// publication had gone further (`Publication.State.marked`): it stays tagged when a caller that knew it as won
    /// rejects it. Throws when there is no such publication.
    @discardableResult
    func mark(_ publication: Publication, as state: Publication.State) async throws -> Publication.State
}

extension Ledger {
    package func epoch() async throws -> String? { nil }

    package func succeeds(_ epoch: String) async throws -> Bool { false }

    package func requireReady() async throws {}

    /// Tries of one proposal.
    private static var triesMax: Int { 8 }
    /// Before the second; each further pause is twice as long: 12 s in all, which an election takes rarely.
    private static var pauseMin: Duration { .milliseconds(100) }

    /// Like `propose`, but resolves an unknown outcome: it reads the list back and looks for the nonce. Not finding it
    /// proves nothing, since the proposal may still be under way. So it is retried on the same version, on which the
    /// ledger records at most one.
    package func append(
        _ publication: Publication, on version: PublicationList.Version, clock: any Clock<Duration> = ContinuousClock()
    ) async throws -> Proposed {
        var doubt: LedgerError?
        var pause = Self.pauseMin
        for _ in 0..<Self.triesMax {
            do {
                let proposed = try await propose(publication, on: version)
                // An earlier try may be what changed the list: in this call, or in one that was given up.
                if case .lost(let list) = proposed, list.has(publication) { return .won }
                return proposed
            } catch let error as LedgerError {
                if case .outcomeUnknown = error { doubt = error }
                // A try that did nothing leaves the doubt about an earlier one.
                guard doubt != nil else { throw error }
            }
            try await clock.sleep(for: pause)
            pause = pause * 2
            let list = try? await publications(of: publication.id.digest)
            if list?.has(publication) == true { return .won }
        }
        throw doubt ?? LedgerError.unavailable("no response")
    }
}

extension PublicationList {
    fileprivate func has(_ publication: Publication) -> Bool {
        guard let known = find(publication.id) else { return false }
        return known.isSameProposal(as: publication) && known.state != .cleaned
    }
}
