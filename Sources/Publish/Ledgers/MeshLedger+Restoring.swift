// Fills an uninitialized ledger with the records of an older one.
package import Etcd

extension MeshLedger {
    /// The ledger's own key and those of its predecessors, newest first; none in a ledger that was made without.
    package static func keys(of client: EtcdClient, prefix: String = "weft/") async throws -> [String] {
        do {
            let found = try await client.get(Get(.one(LedgerKeys.epochKeys(prefix))))
            return found.pairs.first.map { words($0.value) } ?? []
        } catch let error as EtcdError {
            throw LedgerError(error)
        }
    }

    static func text(_ keys: [String]) -> [UInt8] { Array(keys.prefix(EpochKey.keysMax).joined(separator: " ").utf8) }

    private static func words(_ value: [UInt8]) -> [String] {
        String(decoding: value, as: UTF8.self).split(separator: " ").prefix(EpochKey.keysMax).map(String.init)
    }

    /// The records of one transaction. Each has two writes, and an external etcd takes 128 operations by default.
    private static let restoredAtOnce = 60

    /// Writes saved records unchanged. It is idempotent, and is refused once the ledger is initialized.
    package static func restore(
        _ publications: [Publication], of repo: String, to client: EtcdClient, prefix: String = "weft/"
    ) async throws {
        for start in stride(from: 0, to: max(1, publications.count), by: restoredAtOnce) {
            let part = publications.dropFirst(start).prefix(restoredAtOnce)
            try await restore(part, of: repo, to: client, prefix)
        }
    }

    private static func restore(
        _ publications: ArraySlice<Publication>, of repo: String, to client: EtcdClient, _ prefix: String
    ) async throws {
        let keys = LedgerKeys(prefix: prefix, repo: RepoID(name: repo))
        var puts: [Transaction.Operation] = [
            .put(key: LedgerKeys.name(of: keys.repo, prefix), value: Array(repo.utf8))
        ]
        for publication in publications {
            puts.append(.put(key: keys.record(publication.id), value: try publication.text()))
            let state = StateText(publication.manifest, publication.state)
            puts.append(.put(key: keys.state(publication.id), value: state.bytes))
        }
        do {
            let answer = try await client.transact(Transaction([.isAbsent(LedgerKeys.epoch(prefix))], then: puts))
            guard answer.succeeded else { throw LedgerError.refused(isThere) }
        } catch let error as EtcdError {
            throw LedgerError(error)
        }
    }

    private static let isThere =
        "the ledger already exists: restoring needs one that is uninitialized or has lost all its data"
}
