// Forgetting what counts no more: without that a ledger only grows, until its database has reached the quota.
package import Digests
import Etcd

extension EtcdLedger {
    /// Records of one transaction: an etcd that somebody else runs takes 128 operations by default.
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

    /// Nil for what counts, changed after `revision`, or is not there.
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
    /// What did not change after this revision has been as it is for `QuietNote.span` at least.
    fileprivate func quietRevision() async throws -> Int64 {
        let key = LedgerKeys.quiet(epoch.prefix)
        let found = try await read(Get(.one(key))).pairs.first
        let (last, revision) = (found.flatMap { QuietNote($0.value) }, found?.modRevision ?? 0)
        guard let next = QuietNote.next(after: last, at: revision, now: now()) else { return last?.revision ?? 0 }
        // Where another voter is faster, it has written the same.
        let write = Transaction([.isUnchanged(.one(key), since: revision)], then: [.put(key: key, value: next.bytes)])
        _ = try await perform([.transaction(write)])
        return next.revision
    }
}
