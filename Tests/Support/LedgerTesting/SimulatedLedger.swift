// A ledger in memory that behaves as badly as a real one may: late and silent. Everything is drawn from outside.
package import Digests
package import Ledgers
import Synchronization

package struct LedgerFaults: Sendable {
    /// Of 100 proposals and marks: they are lost before they are done, and nobody says so.
    package var lost = 0
    /// They are done some calls later, and nobody says so.
    package var delayed = 0
    /// They are done, and nobody says so.
    package var unsaid = 0
    /// Of 100 calls: there is no quorum.
    package var down = 0
    /// Longest time that a call takes before, and again after it is done.
    package var delayMax = Duration.zero

    package init() {}

    package static let many: LedgerFaults = {
        var faults = LedgerFaults()
        faults.lost = 8
        faults.delayed = 8
        faults.unsaid = 8
        faults.down = 4
        faults.delayMax = .milliseconds(20)
        return faults
    }()
}

/// One voter that never dies, behind a network that does. All repos of a mesh would have one each.
package final class SimulatedLedger: ListedLedger {
    package enum Change: Hashable, Sendable {
        case recorded(Publication)
        case marked(StageID, Publication.State)
        case forgotten(StageID)

        fileprivate var stage: StageID {
            switch self {
            case .recorded(let publication): publication.id
            case .marked(let id, _), .forgotten(let id): id
            }
        }
    }

    fileprivate struct State {
        var random: any RandomNumberGenerator & Sendable
        var faults: LedgerFaults
        var history: [Change] = []
        var records: [StageDigest: [Publication]] = [:]
        /// Of each digest: how long the history was after its last change.
        var changed: [StageDigest: Int64] = [:]
        /// The last note, and how long the history was then.
        var quiet: (note: QuietNote, length: Int64)?
        /// Under way, though whoever asked has given up.
        var delayed: [Request] = []
        var isDown = false
    }

    fileprivate enum Request: Sendable {
        case propose(Publication, on: PublicationList.Version)
        case mark(Publication, as: Publication.State)
    }

    fileprivate enum Answer: Sendable {
        case proposed(Proposed)
        case marked(Publication.State?)
    }

    fileprivate let state: Mutex<State>
    fileprivate let clock: any Clock<Duration>
    /// Since it was made.
    private let elapsed: @Sendable () -> Duration
    private let name: String?

    /// - Parameter epoch: nil: as a ledger of one host.
    package init(
        random: any RandomNumberGenerator & Sendable, clock: any Clock<Duration>, faults: LedgerFaults = LedgerFaults(),
        epoch: String? = nil
    ) {
        state = Mutex(State(random: random, faults: faults))
        self.clock = clock
        elapsed = Self.stopwatch(clock)
        name = epoch
    }

    private static func stopwatch(_ clock: some Clock<Duration>) -> @Sendable () -> Duration {
        let start = clock.now
        return { start.duration(to: clock.now) }
    }

    package func epoch() async throws -> String? { name }

    // MARK: What happens to it

    /// Until it is called with false nothing is answered: no quorum.
    package func setDown(_ isDown: Bool) { state.withLock { $0.isDown = isDown } }

    package func setFaults(_ faults: LedgerFaults) { state.withLock { $0.faults = faults } }

    /// Everything that was recorded, for checks; nothing is under way any more.
    package func settled() -> [StageDigest: [Publication]] {
        state.withLock { state in
            for request in state.delayed { _ = state.apply(request) }
            state.delayed = []
            return state.records
        }
    }

    /// All that was done to it, in its order.
    package var history: [Change] { state.withLock { $0.history } }

    /// What is recorded at this moment.
    package func find(_ id: StageID) -> Publication? {
        state.withLock { $0.records[id.digest]?.first { $0.id == id } }
    }

    // MARK: Ledger

    package func publications(of digest: StageDigest) async throws -> PublicationList {
        try await delay()
        let list = try state.withLock { state in
            try state.requireQuorum()
            state.applySomeDelayed()
            return state.list(digest)
        }
        try await delay()
        return list
    }

    package func propose(
        _ publication: Publication, on version: PublicationList.Version
    ) async throws -> Proposed {
        // What no ledger takes is refused here, too.
        _ = try publication.text()
        let answer = try await ask(.propose(publication, on: version), publication.id)
        guard case .proposed(let proposed) = answer else { throw LedgerError.unavailable("no answer") }
        return proposed
    }

    @discardableResult
    package func mark(
        _ publication: Publication, as next: Publication.State
    ) async throws -> Publication.State {
        guard case .marked(let state) = try await ask(.mark(publication, as: next), publication.id), let state else {
            throw LedgerError.noSuchPublication(publication.id)
        }
        return state
    }

    private func ask(_ request: Request, _ id: StageID) async throws -> Answer {
        try await delay()
        let answer = try state.withLock { state -> Answer? in
            try state.requireQuorum()
            state.applySomeDelayed()
            let faults = state.faults
            let drawn = Int.random(in: 0..<100, using: &state.random)
            if drawn < faults.lost { return nil }
            if drawn < faults.lost + faults.delayed {
                state.delayed.append(request)
                return nil
            }
            let answer = state.apply(request)
            return drawn < faults.lost + faults.delayed + faults.unsaid ? nil : answer
        }
        try await delay()
        guard let answer else { throw LedgerError.outcomeUnknown(id, "the connection was lost") }
        return answer
    }

    private func delay() async throws {
        let duration = state.withLock { state in
            state.faults.delayMax == .zero
                ? .zero : state.faults.delayMax * Double.random(in: 0...1, using: &state.random)
        }
        if duration > .zero { try await clock.sleep(for: duration) }
    }

    // MARK: ListedLedger

    private static let pageMax = 3

    package func page(after cursor: LedgerCursor?) async throws -> LedgerPage {
        try await delay()
        return try state.withLock { state in
            try state.requireQuorum()
            let newest = Int64(state.history.count)
            // It keeps no old states: a listing during which something changed begins anew.
            guard cursor.map({ [0, newest].contains($0.version.number) }) ?? true else { throw ListingTooOld() }
            let all = state.records.sorted { $0.key < $1.key }.flatMap { $0.value.sorted { $0.id < $1.id } }
            let start = cursor.map { cursor in all.count { Self.isListed($0.id, upTo: cursor.last) } } ?? 0
            let found = Array(all[start...].prefix(Self.pageMax))
            let version = cursor?.version ?? PublicationList.Version(newest)
            let next = found.last.flatMap { last in
                start + found.count < all.count ? LedgerCursor(last: last.id, version: version) : nil
            }
            return LedgerPage(publications: found, version: version, next: next)
        }
    }

    private static func isListed(_ id: StageID, upTo last: StageID) -> Bool {
        (id.digest, id.timestamp) <= (last.digest, last.timestamp)
    }

    package func forget(_ stages: [StageID]) async throws {
        try await delay()
        let now = elapsed().components.seconds * 1_000
        try state.withLock { state in
            try state.requireQuorum()
            let revision = state.quietRevision(now: now)
            for stage in stages { state.forget(stage, unchangedSince: revision) }
        }
    }
}

extension SimulatedLedger.State {
    mutating func requireQuorum() throws {
        guard !isDown, Int.random(in: 0..<100, using: &random) >= faults.down else {
            throw LedgerError.unavailable("no quorum")
        }
    }

    mutating func applySomeDelayed() {
        while !delayed.isEmpty, Bool.random(using: &random) {
            _ = apply(delayed.remove(at: Int.random(in: delayed.indices, using: &random)))
        }
    }

    func list(_ digest: StageDigest) -> PublicationList {
        PublicationList(records[digest] ?? [], version: .init(Int64(history.count)))
    }

    mutating func apply(_ request: SimulatedLedger.Request) -> SimulatedLedger.Answer {
        switch request {
        case .propose(let publication, let version): .proposed(propose(publication, on: version))
        case .mark(let publication, let next): .marked(mark(publication, next))
        }
    }

    private mutating func propose(_ publication: Publication, on version: PublicationList.Version) -> Proposed {
        let digest = publication.id.digest
        let list = list(digest)
        guard (changed[digest] ?? 0) <= version.number else { return .lost(list) }
        if let index = list.publications.firstIndex(where: { $0.id == publication.id }) {
            guard publication.bringsBack(list.publications[index]) else { return .lost(list) }
            records[digest]?[index].state = publication.state
            note(.marked(publication.id, publication.state), digest)
            return .won
        }
        for parent in publication.parents {
            let found = records[parent.id.digest]?.first { $0.id == parent.id }
            guard found?.manifest == parent.manifest, found?.state.isUsable == true else {
                return .parentChanged(parent.id)
            }
        }
        records[digest, default: []].append(publication)
        note(.recorded(publication), digest)
        return .won
    }

    private mutating func mark(_ publication: Publication, _ next: Publication.State) -> Publication.State? {
        let id = publication.id
        guard let index = records[id.digest]?.firstIndex(where: { $0.id == id }),
            let known = records[id.digest]?[index].state
        else { return nil }
        let marked = publication.state.marked(next, from: known)
        guard marked != known else { return marked }
        records[id.digest]?[index].state = marked
        note(.marked(id, marked), id.digest)
        return marked
    }

    mutating func quietRevision(now: Int64) -> Int64 {
        let length = quiet?.length ?? 0
        if let next = QuietNote.next(after: quiet?.note, at: length, now: now) {
            quiet = (note: next, length: Int64(history.count))
        }
        return quiet?.note.revision ?? 0
    }

    mutating func forget(_ id: StageID, unchangedSince revision: Int64) {
        let length = history.lastIndex { $0.stage == id }.map { Int64($0 + 1) } ?? 0
        guard let index = records[id.digest]?.firstIndex(where: { $0.id == id }), length <= revision,
            records[id.digest]?[index].state.isUsable == false
        else { return }
        records[id.digest]?.remove(at: index)
        // As in etcd, a list that was read before is no older for that.
        history.append(.forgotten(id))
    }

    private mutating func note(_ change: SimulatedLedger.Change, _ digest: StageDigest) {
        history.append(change)
        changed[digest] = Int64(history.count)
    }
}
