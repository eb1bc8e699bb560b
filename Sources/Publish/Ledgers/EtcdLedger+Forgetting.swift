// Deletes old records of cleaned and rejected stages, so that a ledger does not grow to its quota.
package import Digests
import Etcd

extension EtcdLedger {
    /// The records of one transaction: an external etcd takes 128 operations by default.
    private static let forgottenAtOnce = 60

    package func forget(_ stages: [StageID]) async throws {
        let revision = try await mesh.quietRevision()
        for start in stride(from: 0, to: stages.count, by: Self.forgottenAtOnce) {
            let part = stages.dropFirst(start).prefix(Self.forgottenAtOnce)
            let states = try await mesh.perform(part.map { .get(Get(.one(keys.state($0)))) })
            let deletions = zip(part, states).compactMap { deletion(of: $0, $1, unchangedSince: revision) }
            if !deletions.isEmpty { _ = try await mesh.perform(deletions) }
        }
    }

    /// Returns nil for a record that is usable, changed after `revision`, or missing.
    private func deletion(
        of stage: StageID, _ state: TransactionAnswer.Part, unchangedSince revision: Int64
    ) -> Transaction.Operation? {
        guard case .got(let found) = state, let pair = found.pairs.first, pair.modRevision <= revision,
            let text = StateText(pair.value), !text.state.isUsable
        else { return nil }
        let record = KeyRange(key: keys.record(stage), end: pair.key + [0])
        return .transaction(
            Transaction([.isUnchanged(.one(pair.key), since: pair.modRevision)], then: [.delete(record)]))
    }
}

extension MeshLedger {
    /// Returns a revision that is at least `QuietNote.span` old.
    fileprivate func quietRevision() async throws -> Int64 {
        let key = LedgerKeys.quiet(epoch.prefix)
        let found = try await read(Get(.one(key))).pairs.first
        let last = found.flatMap { QuietNote($0.value) }
        let revision = found?.modRevision ?? 0
        guard let next = QuietNote.next(after: last, at: revision, now: now()) else { return last?.revision ?? 0 }
        // Where another voter is faster, it has written the same.
        let write = Transaction([.isUnchanged(.one(key), since: revision)], then: [.put(key: key, value: next.bytes)])
        _ = try await perform([.transaction(write)])
        return next.revision
    }
}
