// Implements one repo's ledger in etcd.
package import Digests
import Etcd

/// Each proposal is one compare-and-set on its digest's list and its parents' states, so at most one proposal wins on a
/// given version. Reads and writes also check the ledger's epoch.
package struct EtcdLedger: ListedLedger {
    let mesh: MeshLedger
    let keys: LedgerKeys

    /// The most attempts of a mark that conflicts with other marks.
    private static let markRoundsMax = 4

    init(_ mesh: MeshLedger, _ repo: RepoID) {
        self.mesh = mesh
        keys = LedgerKeys(prefix: mesh.epoch.prefix, repo: repo)
    }

    package func epoch() async throws -> String? { mesh.epoch.known }

    package func publications(of digest: StageDigest) async throws -> PublicationList {
        let (range, revision) = try await read(
            Get(keys.list(digest), limit: Self.pairsMax), limit: MeshLedger.answerTime)
        return try await list(range, revision, of: digest)
    }

    /// Returns all publications of a digest, or the newest ones if they exceed the limit, as after years of cleanups
    /// and rebuilds.
    private func list(_ range: RangeAnswer, _ revision: Int64, of digest: StageDigest) async throws -> PublicationList {
        guard range.hasMore else { return PublicationList(try publications(in: range.pairs), version: .init(revision)) }
        let (newest, revision) = try await read(Get(keys.list(digest), limit: Self.pairsMax, isDescending: true))
        return PublicationList(try publications(in: newest.pairs.reversed()), version: .init(revision))
    }

    /// Two keys for each publication.
    private static let pairsMax = Int64(2 * PublicationLimits.publicationsMax)

    /// Reads under the known epoch. Throws `LedgerError`.
    func read(_ get: Get, limit: Duration? = nil) async throws -> (RangeAnswer, revision: Int64) {
        do {
            let answer = try await mesh.client.transact(mesh.epoch.guarded([.get(get)]), limit: limit)
            try mesh.epoch.check(answer)
            guard case .got(let range) = answer.parts.first else { throw LedgerError.unavailable("no response") }
            mesh.note(revision: answer.revision)
            return (range, answer.revision)
        } catch let error as EtcdError {
            guard !error.isCompacted else { throw error }
            throw LedgerError(error)
        }
    }

    /// A record is followed by its state.
    func publications(in pairs: [KeyValue]) throws(LedgerError) -> [Publication] {
        var publications: [Publication] = []
        var pairs = pairs[...]
        while let record = pairs.popFirst() {
            guard case .record(let id) = keys.name(record.key), let state = pairs.popFirst(),
                state.key == keys.state(id), let text = StateText(state.value)
            else {
                throw .unreadable("a key", "\"\(String(decoding: record.key.prefix(200), as: UTF8.self))\"")
            }
            let publication = try Publication(record.value, id: id, state: text.state)
            guard publication.manifest == text.manifest else {
                throw .unreadable("the publication \(id)", "its state refers to a different manifest")
            }
            publications.append(publication)
        }
        return publications
    }

    // MARK: Proposing

    package func propose(_ publication: Publication, on version: PublicationList.Version) async throws -> Proposed {
        guard publication.state.isUsable else {
            throw LedgerError.refused("cannot propose a publication in state \(publication.state)")
        }
        let id = publication.id
        let text = try publication.text()
        // The aliases changed after that list was read, so it may have been the list of another name.
        guard version.number >= mesh.epoch.namesRevision else {
            return .lost(try await publications(of: id.digest))
        }
        try await requireKnown(version, of: id)
        let record = keys.record(id)
        let list = keys.list(id.digest)
        let parents = publication.parents
        let transaction = Transaction(
            [.isUnchanged(list, since: version.number), .isAbsent(record)]
                + parents.flatMap { StateText.isUsable(keys.state($0.id), $0.manifest) },
            then: [
                .put(key: record, value: text),
                .put(key: keys.state(id), value: StateText(publication.manifest, publication.state).bytes),
            ],
            otherwise: [.get(Get(list, limit: Self.pairsMax))] + parents.map { .get(Get(.one(keys.state($0.id)))) })
        let answer = try await commit(transaction, id, reads: parents.map(\.id.digest), byteCount: text.count)
        return try await proposed(publication, on: version, answer)
    }

    /// Refuses a future version, on which every list would count as unchanged.
    private func requireKnown(_ version: PublicationList.Version, of id: StageID) async throws {
        if mesh.isKnown(version) { return }
        _ = try await read(Get(keys.list(id.digest), isCountOnly: true), limit: MeshLedger.answerTime)
        guard mesh.isKnown(version) else {
            throw LedgerError.refused("cannot propose \(id): compare-and-set on an unknown revision")
        }
    }

    private func proposed(
        _ publication: Publication, on version: PublicationList.Version, _ answer: EtcdCommits.Answer
    ) async throws -> Proposed {
        mesh.note(revision: answer.revision)
        guard !answer.transaction.succeeded else { return .won }
        var ranges = answer.transaction.parts.compactMap { part in
            if case .got(let range) = part { range } else { nil }
        }
        guard !ranges.isEmpty else { throw LedgerError.unavailable("no response") }
        let range = ranges.removeFirst()
        let list = try await list(range, answer.revision, of: publication.id.digest)
        let isChanged = range.pairs.contains { $0.modRevision > version.number }
        guard !isChanged else { return .lost(list) }
        if let known = list.find(publication.id) {
            guard publication.bringsBack(known) else { return .lost(list) }
            return try await bringBack(publication, on: version)
        }
        for (parent, found) in zip(publication.parents, ranges) {
            let state = found.pairs.first.flatMap { StateText($0.value) }
            guard state?.manifest == parent.manifest, state?.state.isUsable == true else {
                return .parentChanged(parent.id)
            }
        }
        return .lost(list)
    }

    /// Revives a publication that was cleaned as of `version`. If the list is unchanged, it is still cleaned or was
    /// forgotten.
    private func bringBack(
        _ publication: Publication, on version: PublicationList.Version
    ) async throws -> Proposed {
        let id = publication.id
        let state = StateText(publication.manifest, publication.state).bytes
        let cleaned = StateText(publication.manifest, .cleaned).bytes
        let transaction = Transaction(
            [.isUnchanged(keys.list(id.digest), since: version.number), .value(of: keys.state(id), is: cleaned)],
            then: [.put(key: keys.state(id), value: state)])
        let answer = try await commit(transaction, id, reads: [], byteCount: state.count)
        mesh.note(revision: answer.revision)
        guard !answer.transaction.succeeded else { return .won }
        return .lost(try await publications(of: id.digest))
    }

    @discardableResult
    package func mark(
        _ publication: Publication, as state: Publication.State
    ) async throws -> Publication.State {
        try await mark(publication.id, publication.manifest, seen: publication.state, as: state)
    }

    /// - Parameter seen: the state that the caller knows. If it is current, no read is needed.
    package func mark(
        _ id: StageID, _ manifest: BlobDigest, seen: Publication.State, as state: Publication.State
    ) async throws -> Publication.State {
        let key = keys.state(id)
        // A caller that marks it as cleaned has seen it tagged.
        var known = StateText(manifest, state == .cleaned ? .tagged : seen)
        for _ in 0..<Self.markRoundsMax {
            let next = StateText(manifest, seen.marked(state, from: known.state))
            let transaction = Transaction(
                [.value(of: key, is: known.bytes)], then: next == known ? [] : [.put(key: key, value: next.bytes)],
                otherwise: [.get(Get(.one(key)))])
            let answer = try await commit(transaction, id, reads: [], byteCount: next.bytes.count)
            guard !answer.transaction.succeeded else { return next.state }
            guard case .got(let range) = answer.transaction.parts.first, let value = range.pairs.first?.value else {
                throw LedgerError.noSuchPublication(id)
            }
            guard let found = StateText(value) else {
                throw LedgerError.unreadable("the state of \(id)", "invalid value")
            }
            guard found.manifest == manifest else {
                throw LedgerError.refused("\(id) has the manifest \(found.manifest), not \(manifest)")
            }
            known = found
        }
        throw LedgerError.unavailable("too many concurrent updates of \(id)")
    }

    private func commit(
        _ transaction: Transaction, _ id: StageID, reads: [StageDigest], byteCount: Int
    ) async throws -> EtcdCommits.Answer {
        let subject = { (digest: StageDigest) in GroupCommit.Subject(repo: keys.repo, digest: digest) }
        do {
            return try await mesh.commits.commit(
                EtcdCommits.Change(
                    subject: subject(id.digest), reads: reads.map(subject), transaction: transaction,
                    byteCount: byteCount + Self.keysByteCount))
        } catch let error as EtcdError {
            guard error.outcome == .unknown else { throw LedgerError(error) }
            throw LedgerError.outcomeUnknown(id, error.description)
        }
    }

    /// What conditions and keys add, roughly.
    private static let keysByteCount = 1_000
}
