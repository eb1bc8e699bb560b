// Sends the ledger's changes to etcd in the shared transactions that `GroupCommit` chooses.
import Etcd
import Synchronization

/// Each caller gets the result of its own nested transaction. This is a class with a lock and not an actor, because a
/// cancelled caller must be resumed at once, from a handler that cannot wait.
final class EtcdCommits: Sendable {
    struct Change: Sendable {
        let subject: GroupCommit.Subject
        let reads: [GroupCommit.Subject]
        let transaction: Transaction
        let byteCount: Int
    }

    struct Answer: Sendable {
        let transaction: TransactionAnswer
        /// The ledger's revision after the transaction.
        let revision: Int64
    }

    private struct Start: Sendable {
        let transaction: Int
        let tickets: [GroupCommit.Ticket]
    }

    private struct State {
        var group: GroupCommit
        var waiting: [GroupCommit.Ticket: Waiting] = [:]
        var lastTicket = 0
        var isOver = false
    }

    private struct Waiting {
        let change: Change
        let continuation: CheckedContinuation<Answer, any Error>
    }

    private let client: EtcdClient
    private let epoch: LedgerEpoch
    private let state: Mutex<State>
    private let starts: AsyncStream<Start>
    private let start: AsyncStream<Start>.Continuation

    init(_ client: EtcdClient, _ epoch: LedgerEpoch, _ limits: GroupCommit.Limits) {
        self.client = client
        self.epoch = epoch
        var limits = limits
        // The toll takes one operation of each transaction.
        limits.operationsMax -= 1
        state = Mutex(State(group: GroupCommit(limits)))
        // The machine starts no more than may be under way.
        (starts, start) = AsyncStream.makeStream(bufferingPolicy: .bufferingOldest(limits.transactionsMax))
    }

    /// Carries transactions out until the task is cancelled. Changes wait until it runs, and fail when it has ended.
    func run() async {
        await withDiscardingTaskGroup { group in
            for await start in starts { group.addTask { await self.perform(start) } }
        }
        let left = state.withLock { state in
            defer { state.waiting = [:] }
            state.isOver = true
            return Array(state.waiting.values)
        }
        for waiting in left { waiting.continuation.resume(throwing: Self.ended) }
    }

    private static let ended = LedgerError.unavailable("this node is shutting down")

    /// Throws `EtcdError`, whose outcome may be unknown, `LedgerError` and `CancellationError`.
    func commit(_ change: Change) async throws -> Answer {
        let ticket = state.withLock { state in
            state.lastTicket += 1
            return state.lastTicket
        }
        return try await withTaskCancellationHandler {
            try await withCheckedThrowingContinuation { continuation in
                guard !Task.isCancelled else { return continuation.resume(throwing: CancellationError()) }
                let isOver = state.withLock { state in
                    if !state.isOver { state.waiting[ticket] = Waiting(change: change, continuation: continuation) }
                    return state.isOver
                }
                guard !isOver else { return continuation.resume(throwing: Self.ended) }
                step(
                    .arrived(
                        GroupCommit.Entry(
                            ticket: ticket, changes: change.subject, reads: change.reads,
                            operationCount: change.transaction.operationCount, byteCount: change.byteCount)))
                // The handler below may have run before there was anything to withdraw.
                if Task.isCancelled { withdraw(ticket) }
            }
        } onCancel: {
            withdraw(ticket)
        }
    }

    private func withdraw(_ ticket: GroupCommit.Ticket) {
        resume(ticket, .failure(CancellationError()))
        step(.withdrawn(ticket))
    }

    private func resume(_ ticket: GroupCommit.Ticket, _ result: Result<Answer, any Error>) {
        let waiting = state.withLock { $0.waiting.removeValue(forKey: ticket) }
        waiting?.continuation.resume(with: result)
    }

    private func step(_ event: GroupCommit.Event) {
        let effects = state.withLock { $0.group.step(event) }
        for effect in effects {
            switch effect {
            case .commit(let transaction, let tickets):
                start.yield(Start(transaction: transaction, tickets: tickets))
            case .refuse(let tickets, .tooMany):
                for ticket in tickets {
                    resume(ticket, .failure(LedgerError.unavailable("too many publications are queued")))
                }
            case .refuse(let tickets, .isDown):
                for ticket in tickets {
                    resume(ticket, .failure(LedgerError.unavailable("its voters have no quorum or are unreachable")))
                }
            }
        }
    }

    /// etcd holds only the outer puts of a transaction against its quota: without one it would take changes until its disk is full.
    private var toll: Transaction.Operation { .put(key: LedgerKeys.toll(epoch.prefix), value: []) }

    private func perform(_ start: Start) async {
        let changes = state.withLock { state in
            start.tickets.compactMap { ticket in state.waiting[ticket].map { (ticket, $0.change) } }
        }
        var voters = GroupCommit.Voters.up
        if !changes.isEmpty {
            do {
                let operations = changes.map { Transaction.Operation.transaction($0.1.transaction) } + [toll]
                let answer = try await client.transact(epoch.guarded(operations), limit: MeshLedger.answerTime)
                try epoch.check(answer)
                for ((ticket, _), part) in zip(changes, answer.parts) {
                    guard case .transaction(let nested) = part else { continue }
                    resume(ticket, .success(Answer(transaction: nested, revision: answer.revision)))
                }
            } catch {
                if let error = error as? EtcdError { voters = Self.voters(after: error) }
                // A cancelled transaction may have been applied.
                let reason =
                    error is CancellationError
                    ? EtcdError(
                        .lost, .unknown, call: "transaction", endpoint: "", reason: "this node is shutting down")
                    : error
                for (ticket, _) in changes { resume(ticket, .failure(reason)) }
            }
        }
        step(.answered(transaction: start.transaction, voters))
    }

    private static func voters(after error: EtcdError) -> GroupCommit.Voters {
        switch error.kind {
        case .noLeader, .unreachable: .down
        case .timedOut: .silent
        default: .up
        }
    }
}
