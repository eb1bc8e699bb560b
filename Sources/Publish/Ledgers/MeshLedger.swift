// Implements the mesh's ledger, which keeps the records of all repos in one etcd.
package import Etcd
package import Images
import Synchronization

/// An instance is one voter's access to the ledger under one epoch and one set of aliases. When either changes, its
/// reads and writes of records fail, and the voter must open a new one.
package final class MeshLedger: Sendable {
    let client: EtcdClient
    let epoch: LedgerEpoch
    let commits: EtcdCommits
    /// The repo aliases that the voters agreed on.
    package let names: RepoNames
    /// Repos whose names are known to stand in the ledger.
    private let named = Mutex<Set<RepoID>>([])
    /// The newest revision that an answer had.
    private let newest = Atomic<Int64>(0)
    let now: @Sendable () -> Int64

    /// The timeout of a request, so that one to a dead leader is retried: etcd itself would wait for 7 s, and an
    /// election takes one or two.
    static let answerTime = Duration.seconds(2)
    /// Names of repos in one listing.
    static let reposMax: Int64 = 10_000

    /// `epoch` is the one that this node knows. `prefix` is that of all keys, in an etcd that holds other things, too. `now`,
    /// unix milliseconds, is asked only when something may be forgotten.
    package init(
        _ client: EtcdClient, epoch: String, names: AgreedNames = AgreedNames(), prefix: String = "weft/",
        limits: GroupCommit.Limits = GroupCommit.Limits(), now: @escaping @Sendable () -> Int64 = { 0 }
    ) {
        self.client = client
        self.now = now
        self.names = names.names
        self.epoch = LedgerEpoch(prefix: prefix, known: epoch, namesRevision: names.revision)
        commits = EtcdCommits(client, self.epoch, limits)
    }

    /// Carries proposals out until the task is cancelled: without it they wait.
    package func run() async { await commits.run() }

    package func repo(_ id: RepoID) -> EtcdLedger { EtcdLedger(self, id) }

    /// - Parameter name: any of the repo's.
    package func repo(named name: String) -> EtcdLedger { repo(RepoID(name: names.name(of: name))) }

    func note(revision: Int64) { newest.max(revision, ordering: .relaxed) }

    func isKnown(_ version: PublicationList.Version) -> Bool { version.number <= newest.load(ordering: .relaxed) }

    /// The epoch that guarded transactions compare.
    package var epochKnown: String { epoch.known }

    /// Throws if nothing could be recorded now. It sends a write whose condition never holds, because a full etcd still
    /// answers reads. The key is one of the ledger's, since an external etcd may forbid others.
    package func requireReady() async throws {
        let key = LedgerKeys.epoch(epoch.prefix)
        let write = Transaction(
            [Transaction.Compare(.one(key), .less, .version(0))],
            then: [.put(key: key, value: Array(epoch.known.utf8))])
        do {
            _ = try await client.transact(write, limit: Self.answerTime)
        } catch let error as EtcdError {
            throw LedgerError(error)
        }
    }

    /// Writes the repo's name down beside its records, for people; once, and not when it stands there.
    package func note(repo anyName: String) async throws {
        let name = names.name(of: anyName)
        let id = RepoID(name: name)
        guard !named.withLock({ $0.contains(id) }) else { return }
        let key = LedgerKeys.name(of: id, epoch.prefix)
        let write = Transaction([.isAbsent(key)], then: [.put(key: key, value: Array(name.utf8))])
        _ = try await perform([.transaction(write)])
        named.withLock { _ = $0.insert(id) }
    }

    /// The names of all repos that have records.
    package func repos() async throws -> [String] {
        let get = Get(.all(startingWith: LedgerKeys.repoNames(epoch.prefix)), limit: Self.reposMax)
        return try await read(get).pairs.map { String(decoding: $0.value, as: UTF8.self) }.sorted()
    }

    func read(_ get: Get) async throws -> RangeAnswer {
        guard case .got(let found) = try await perform([.get(get)]).first else {
            throw LedgerError.unavailable("no response")
        }
        return found
    }

    /// Runs idempotent operations, for which an unknown outcome is only a transient error.
    func perform(_ operations: [Transaction.Operation]) async throws -> [TransactionAnswer.Part] {
        do {
            let answer = try await client.transact(epoch.guarded(operations))
            try epoch.check(answer)
            return answer.parts
        } catch let error as EtcdError {
            throw LedgerError(error)
        }
    }

    /// False once the ledger has another epoch, or repos have other names. Throws while the voters can't say.
    package func isCurrent() async throws -> Bool {
        let get = Get(.one(LedgerKeys.epoch(epoch.prefix)))
        return try await client.transact(epoch.guarded([.get(get)])).succeeded
    }

    /// Creates the ledger if there is none. Returns its current epoch, which differs from `epoch` if it existed.
    /// - Parameter keys: that of the epoch, and those of the ledger's predecessors.
    package static func initialise(
        _ client: EtcdClient, epoch: String, keys: [String] = [], prefix: String = "weft/"
    ) async throws -> String {
        guard ([epoch] + keys).allSatisfy(Publication.isWord) else {
            throw LedgerError.refused("an epoch and its key must be one word each")
        }
        let key = LedgerKeys.epoch(prefix)
        let make = Transaction(
            [.isAbsent(key)],
            then: [
                .put(key: key, value: Array(epoch.utf8)), .put(key: LedgerKeys.epochKeys(prefix), value: text(keys)),
            ], otherwise: [.get(Get(.one(key)))])
        do {
            let answer = try await client.transact(make)
            guard case .got(let found) = answer.parts.first, let value = found.pairs.first?.value else { return epoch }
            return LedgerEpoch.text(value)
        } catch let error as EtcdError where error.outcome == .unknown {
            if let found = try await self.epoch(of: client, prefix: prefix) { return found }
            throw LedgerError.unavailable("cannot tell whether it was initialized (\(error.reason)): retry")
        } catch let error as EtcdError {
            throw LedgerError(error)
        }
    }

    /// Returns nil if the ledger was never initialized.
    package static func epoch(of client: EtcdClient, prefix: String = "weft/") async throws -> String? {
        do {
            let found = try await client.get(Get(.one(LedgerKeys.epoch(prefix))))
            return found.pairs.first.map { LedgerEpoch.text($0.value) }
        } catch let error as EtcdError {
            throw LedgerError(error)
        }
    }
}

extension LedgerError {
    /// Converts the error of a read, or of a write whose outcome is certain.
    init(_ error: EtcdError) { self = error.isFull ? .full : .unavailable(error.description) }
}
