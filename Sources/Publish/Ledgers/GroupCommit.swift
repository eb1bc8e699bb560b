// Decides which proposals share one etcd transaction.
package import Digests

/// This pure state machine batches proposals, because each etcd transaction costs a Raft round and a write to every
/// voter's disk, whatever it holds. Proposals queue while transactions are under way, and the next one nests all that
/// fit, each with its conditions. etcd evaluates all conditions on the state before the transaction, so two proposals
/// for one digest would both win, and a child would not see its parent. Such proposals never share a transaction.
package struct GroupCommit: Sendable {
    package typealias Ticket = Int

    package struct Limits: Sendable {
        /// etcd's default for `--max-txn-ops`, which an external etcd may have. Nested transactions may use what the
        /// outer one leaves. More would not help, since the bytes run out first.
        package var operationsMax = 128
        /// Bytes of one transaction, unless a single proposal has more. etcd takes 1.5 MiB; it also keeps the last 5,000
        /// transactions and more in memory, which this bounds.
        package var bytesMax = 128 << 10
        /// Transactions under way.
        package var transactionsMax = 2
        package var waitingMax = 10_000

        package init() {}
    }

    /// A subject is what a proposal reads or changes: the list of one digest in one repo.
    package struct Subject: Hashable, Sendable {
        package let repo: RepoID
        package let digest: StageDigest

        package init(repo: RepoID, digest: StageDigest) {
            self.repo = repo
            self.digest = digest
        }
    }

    package struct Entry: Sendable {
        package let ticket: Ticket
        package let changes: Subject
        package let reads: [Subject]
        package let operationCount: Int
        package let byteCount: Int

        package init(ticket: Ticket, changes: Subject, reads: [Subject], operationCount: Int, byteCount: Int) {
            self.ticket = ticket
            self.changes = changes
            self.reads = reads
            self.operationCount = operationCount
            self.byteCount = byteCount
        }
    }

    package enum Event: Sendable {
        case arrived(Entry)
        /// The caller was cancelled.
        case withdrawn(Ticket)
        case answered(transaction: Int, Voters)
    }

    /// This is what a transaction's outcome says about the voters. While they are down, queued proposals are refused at
    /// once, and their callers decide whether to wait.
    package enum Voters: Sendable {
        case up
        /// No answer in time: the leader died, or a disk is slow.
        case silent
        case down
    }

    package enum Effect: Hashable, Sendable {
        case commit(transaction: Int, [Ticket])
        case refuse([Ticket], Refusal)
    }

    package enum Refusal: Hashable, Sendable {
        case tooMany
        case isDown
    }

    private let limits: Limits
    /// The oldest first.
    private var waiting: [Entry] = []
    private var underWay: Set<Int> = []
    private var transactionCount = 0
    /// The number of the newest transaction at the first timeout. It is nil again after an answer.
    private var silentSince: Int?

    package init(_ limits: Limits = Limits()) { self.limits = limits }

    package mutating func step(_ event: Event) -> [Effect] {
        switch event {
        case .arrived(let entry):
            guard waiting.count < limits.waitingMax else { return [.refuse([entry.ticket], .tooMany)] }
            waiting.append(entry)
        case .withdrawn(let ticket): waiting.removeAll { $0.ticket == ticket }
        case .answered(let transaction, let voters):
            underWay.remove(transaction)
            if areDown(voters, after: transaction), !waiting.isEmpty {
                defer { waiting = [] }
                return [.refuse(waiting.map(\.ticket), .isDown)]
            }
        }
        return commits()
    }

    /// A timeout counts as an outage only for a transaction that began after an earlier timeout.
    private mutating func areDown(_ voters: Voters, after transaction: Int) -> Bool {
        switch voters {
        case .up: silentSince = nil
        case .down: return true
        case .silent:
            if let silentSince { return transaction > silentSince }
            silentSince = transactionCount
        }
        return false
    }

    private mutating func commits() -> [Effect] {
        var effects: [Effect] = []
        while underWay.count < limits.transactionsMax, !waiting.isEmpty {
            transactionCount += 1
            underWay.insert(transactionCount)
            effects.append(.commit(transaction: transactionCount, take()))
        }
        return effects
    }

    /// Takes the oldest waiting proposal, and the younger ones that fit. A proposal that cannot share the transaction
    /// is overtaken only by unrelated ones.
    private mutating func take() -> [Ticket] {
        var taken: [Ticket] = []
        var left: [Entry] = []
        var bytes = 0
        var nestedMax = 0
        var changed: Set<Subject> = []
        var read: Set<Subject> = []
        var isFull = false
        for entry in waiting {
            let nested = max(nestedMax, entry.operationCount)
            let fits =
                taken.count + 1 + nested <= limits.operationsMax && bytes + entry.byteCount <= limits.bytesMax
            if !fits, !taken.isEmpty { isFull = true }
            let meets =
                changed.contains(entry.changes) || read.contains(entry.changes)
                || entry.reads.contains { changed.contains($0) }
            // Subjects of those that stay count, too: their order is kept.
            changed.insert(entry.changes)
            read.formUnion(entry.reads)
            guard !isFull, !meets else {
                left.append(entry)
                continue
            }
            taken.append(entry.ticket)
            bytes += entry.byteCount
            nestedMax = nested
        }
        waiting = left
        return taken
    }
}
