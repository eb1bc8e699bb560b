// Defines what the remote caches of one build or one node share, and whose entries they trust.
package import BlobStore
package import Digests
package import Executor
import Images
package import Linux
import Registry
package import Reports
package import Stages
import Synchronization

/// The trust policy decides which entries of a remote cache count (RemoteCache.md#trust).
package enum RemoteCacheTrust: Sendable {
    /// Whether a node of the mesh signed the result for this key and class, and is not revoked.
    package typealias Check = @Sendable (StepRecord, _ key: StageDigest, _ partition: String) -> Bool

    /// Without a mesh, the entries of anybody who may write to the cache count.
    case writers
    /// A client requires each result to be signed.
    case client(Check)
    /// A node also requires the entry to be sealed.
    case node(Check, any StepSigner)

    /// Whether the entry's blobs are known to be those that its text means.
    func vouches(for entry: RemoteCacheEntry, of partition: String) -> Bool {
        switch self {
        case .writers: return true
        case .client(let check), .node(let check, _):
            guard entry.seal != nil else { return false }
            let (key, step) = entry.sealed(for: partition)
            return check(step.signed(entry.seal), key, partition)
        }
    }

    /// A client takes an omitted step unsigned, as that can only cause a miss.
    func accepts(_ entry: RemoteCacheEntry, of partition: String) -> Bool {
        func isSigned(_ check: Check) -> Bool {
            entry.record.map { record in entry.keys.allSatisfy { check(record, $0, partition) } } ?? true
        }
        return switch self {
        case .writers: true
        case .client(let check): entry.isOmitted || entry.mount == nil && isSigned(check)
        case .node(let check, _): isSigned(check) && vouches(for: entry, of: partition)
        }
    }

    func seal(of entry: RemoteCacheEntry, for partition: String) -> StepSignature? {
        guard case .node(_, let witness) = self else { return nil }
        let (key, step) = entry.sealed(for: partition)
        return witness.statement(of: step, as: key, for: partition)
    }
}

/// All remote caches of one build or node share this context: the store, the trust policy, the list of damaged blobs
/// and one retry budget per repository.
package final class RemoteCacheHost: Sendable {
    /// A build loses at most this long to the failures and rate limits of one cache repository.
    private static let waitMax = Duration.seconds(18)

    let store: Store
    let threads: BlockingThreads
    let trust: RemoteCacheTrust
    /// Unix seconds.
    let now: @Sendable () -> Int64
    let warn: @Sendable (String) -> Void
    /// Gets the progress of transfers.
    let report: @Sendable (BuildEvent) -> Void
    /// Blobs that could not be downloaded. An export uploads them although the cache says that it has them.
    private let damaged = Mutex(BoundedCache<BlobDigest, Bool>(capacity: 4_096))
    private let budgets = Mutex<[RepositoryName: RetryBudget]>([:])

    package init(
        store: Store, threads: BlockingThreads, trust: RemoteCacheTrust, now: @escaping @Sendable () -> Int64,
        warn: @escaping @Sendable (String) -> Void, report: @escaping @Sendable (BuildEvent) -> Void = { _ in }
    ) {
        self.store = store
        self.threads = threads
        self.trust = trust
        self.now = now
        self.warn = warn
        self.report = report
    }

    var isNode: Bool { if case .node = trust { true } else { false } }

    /// Returns the retry budget that imports and exports of a repository share. A node has none.
    func budget(of repository: RepositoryName) -> RetryBudget? {
        if isNode { return nil }
        return budgets.withLock { budgets in
            if budgets[repository] == nil { budgets[repository] = RetryBudget(Self.waitMax) }
            return budgets[repository]
        }
    }

    func isDamaged(_ blob: RemoteCacheBlob) -> Bool { damaged.withLock { $0[blob.descriptor.digest] ?? false } }

    func note(_ blob: RemoteCacheBlob, isDamaged: Bool) {
        damaged.withLock { $0[blob.descriptor.digest] = isDamaged ? true : nil }
    }

    /// Whether the entry's blobs and its time of use need no update.
    func isFresh(_ entry: RemoteCacheEntry) -> Bool {
        abs(now() - entry.usedAt) < RemoteCacheEntry.useInterval && !entry.blobs.contains(where: isDamaged)
    }
}
