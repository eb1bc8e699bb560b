// Lists a repo's records in etcd, page by page at one revision.
package import Digests
import Etcd

extension EtcdLedger {
    /// Publications of one page: the largest that there can be fit an answer of etcd.
    private static let pageMax: Int64 = 400

    package func page(after cursor: LedgerCursor?) async throws -> LedgerPage {
        // Before the aliases last changed, some records were under other keys.
        if let moment = cursor?.version.number, moment != 0, moment < mesh.epoch.namesRevision {
            throw ListingTooOld()
        }
        let range: KeyRange =
            cursor.map { .all(startingWith: keys.all, after: keys.state($0.last)) } ?? .all(startingWith: keys.all)
        // 0 is the newest revision.
        let get = Get(range, limit: 2 * Self.pageMax, revision: cursor?.version.number ?? 0)
        do {
            let (found, revision) = try await read(get)
            let version = cursor?.version ?? PublicationList.Version(revision)
            let publications = try publications(in: found.pairs)
            let next = found.hasMore ? publications.last.map { LedgerCursor(last: $0.id, version: version) } : nil
            return LedgerPage(publications: publications, version: version, next: next)
        } catch let error as EtcdError where error.isCompacted {
            throw ListingTooOld()
        }
    }
}

extension EtcdLedger {
    /// The records of those of `stages` that are tagged, in one transaction: at most `StageDocuments.batchMax`.
    package func tagged(among stages: [StageID]) async throws -> [Publication] {
        let gets = stages.map { Get(KeyRange(key: keys.record($0), end: keys.state($0) + [0])) }
        return try await mesh.perform(gets.map { .get($0) }).flatMap { part -> [Publication] in
            guard case .got(let found) = part else { return [] }
            return try publications(in: found.pairs).filter { $0.state == .tagged }
        }
    }
}
