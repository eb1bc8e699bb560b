// Lets a build use the mesh's ledger through RPCs to the voters.
package import Digests
package import Ledgers
import MeshProtocol
import Synchronization

/// This is one repo's ledger as a build sees it. Each request goes to a voter over a link whose certificate identifies
/// the caller. Once a voter has confirmed the epoch, requests carry it, so a ledger that is recreated or restored
/// during the build refuses them.
package final class LinkLedger: ListedLedger {
    private let voters: LedgerVoters
    private let repo: String
    private let buildClass: String
    private struct Known {
        var epoch: String
        /// A voter has confirmed the epoch. A ledger that is recreated or restored after that is another one.
        var isConfirmed = false
        /// The ledger's epoch keys, cached by the first call of `succeeds`.
        var keys: [String]?
    }

    private let known: Mutex<Known>
    private let learned: @Sendable (String) throws -> Void

    /// - Parameters:
    ///   - repo: its canonical name.
    ///   - epoch: the epoch that this host knows, or empty if it knows none.
    ///   - learned: called with the epoch when it differs from the known one.
    package init(
        _ voters: LedgerVoters, repo: String, buildClass: String = "", epoch: String = "",
        learned: @escaping @Sendable (String) throws -> Void = { _ in }
    ) {
        self.voters = voters
        self.repo = repo
        self.buildClass = buildClass
        self.learned = learned
        known = Mutex(Known(epoch: epoch))
    }

    package func epoch() async throws -> String? { try await knownEpoch() }

    /// Throws where this build could publish nothing now.
    package func requireReady() async throws {
        _ = try await voters.heard(LedgerQuery(.epoch, repo: repo, buildClass: buildClass))
    }

    private func knownEpoch() async throws -> String {
        let known = known.withLock { $0 }
        guard !known.isConfirmed else { return known.epoch }
        guard case .epoch(let found) = try await voters.heard(LedgerQuery(.epoch)) else { throw Self.nonsense }
        if found != known.epoch {
            // The ledger was restored since this host last used it, or is a different one.
            if !known.epoch.isEmpty, try await !succeeds(known.epoch) {
                throw LedgerError.otherEpoch(known: known.epoch, found: found)
            }
            try learned(found)
        }
        return self.known.withLock { known in
            // Of concurrent callers the first decides.
            if !known.isConfirmed {
                known.epoch = found
                known.isConfirmed = true
            }
            return known.epoch
        }
    }

    package func succeeds(_ epoch: String) async throws -> Bool {
        if let keys = known.withLock({ $0.keys }) { return EpochKey.prove(keys, epoch) }
        let keys = try await voters.keys()
        known.withLock { $0.keys = keys }
        return EpochKey.prove(keys, epoch)
    }

    package func publications(of digest: StageDigest) async throws -> PublicationList {
        let answer = try await ask(.publications(digest))
        guard case .records(let records) = answer else { throw Self.nonsense }
        return try records.list()
    }

    package func propose(_ publication: Publication, on version: PublicationList.Version) async throws -> Proposed {
        let question = LedgerQuery.Question.propose(try LedgerRecord(publication), version: version.number)
        do {
            switch try await ask(question, isRepeatable: false) {
            case .won: return .won
            case .lost(let records): return .lost(try records.list())
            case .parentChanged(let id): return .parentChanged(id)
            default: throw Self.nonsense
            }
        } catch let error as LedgerVoters.Unsure {
            throw LedgerError.outcomeUnknown(publication.id, error.reason)
        }
    }

    @discardableResult
    package func mark(_ publication: Publication, as state: Publication.State) async throws -> Publication.State {
        let question = LedgerQuery.Question.mark(
            publication.id, manifest: publication.manifest, as: .init(state),
            unlessTagged: publication.state == .won && state == .rejected)
        guard case .marked(let marked) = try await ask(question) else { throw Self.nonsense }
        return Publication.State(marked)
    }

    /// All publications of the repo, page by page. Throws `ListingTooOld` when it has to begin anew.
    package func page(after cursor: LedgerCursor?) async throws -> LedgerPage {
        let place = cursor.map { LedgerPlace(last: $0.last, version: $0.version.number) }
        guard case .records(let records) = try await ask(.page(place)) else { throw Self.nonsense }
        let list = try records.list()
        let next = records.next.map { LedgerCursor(last: $0.last, version: .init($0.version)) }
        return LedgerPage(publications: list.publications, version: list.version, next: next)
    }

    package func forget(_ stages: [StageID]) async throws {
        guard case .forgotten = try await ask(.forget(stages)) else { throw Self.nonsense }
    }

    private func ask(_ question: LedgerQuery.Question, isRepeatable: Bool = true) async throws -> LedgerAnswer {
        let query = LedgerQuery(question, repo: repo, buildClass: buildClass, epoch: try await knownEpoch())
        return try await voters.heard(query, isRepeatable: isRepeatable)
    }

    private static let nonsense = LedgerVoters.nonsense
}

extension LinkLedger: StageDocumentCache {
    package func documents(of stages: [StageID]) async throws -> [StageDocuments] {
        // A build's first question does not wait for the epoch, but counts only once that is confirmed.
        let epoch = known.withLock { $0.isConfirmed ? $0.epoch : "" }
        async let answer = voters.heard(
            LedgerQuery(.documents(stages), repo: repo, buildClass: buildClass, epoch: epoch))
        _ = try await knownEpoch()
        guard case .documents(let found) = try await answer else { throw Self.nonsense }
        return found.map { StageDocuments(id: $0.id, manifest: $0.manifest, config: $0.config) }
    }

    package func keep(configs: [StageID: [UInt8]]) async throws {
        let stages = configs.map { LedgerDocuments(id: $0.key, config: $0.value) }
        guard case .configsKept = try await ask(.keepConfigs(stages)) else { throw Self.nonsense }
    }
}
