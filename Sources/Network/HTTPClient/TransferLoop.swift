// The thread of a connection pool: runs libcurl, executes commands, and enforces timeouts.
import CCurl
import TLS

// Safety: one thread uses the pool. A transfer is in `transfers` for as long as libcurl has it as a context.

@safe final class TransferLoop {
    /// Idle connections are not reused after this, and without any transfer the thread ends.
    static let idleTime = Duration.seconds(60)

    private let queue: CommandQueue
    /// Nil when it could not be created.
    private let pool: OpaquePointer?
    private var transfers: [ObjectIdentifier: Transfer] = [:]
    /// What the pooled connections refer to.
    private var usedTLS: [ObjectIdentifier: ClientTLS] = [:]
    private var closers: [@Sendable () -> Void] = []
    /// No timeout is earlier.
    private var nextCheck = ContinuousClock.now + TransferLoop.idleTime
    private var lastUse = ContinuousClock.now
    private let receiving = ReceivingTransfers()

    init(_ queue: CommandQueue, wakeup: Int32, connectionsPerHostMax: Int) {
        self.queue = queue
        unsafe pool = weft_pool_new(
            Transfer.callbacks(), wakeup, connectionsPerHostMax, Int(Self.idleTime.components.seconds))
    }

    func run() {
        while true {
            for command in queue.take() { execute(command) }
            guard let pool = unsafe pool, closers.isEmpty, !transfers.isEmpty || .now < lastUse + Self.idleTime else {
                if queue.retireThread() { break }
                continue
            }
            let wait = receiving.isEmpty ? min(ContinuousClock.now.duration(to: nextCheck), Self.idleTime) : .zero
            unsafe weft_pool_run(pool, Int32(max(wait, .zero).roundedUpMilliseconds))
            while let context = unsafe weft_pool_next_ended(pool) {
                let transfer = unsafe Transfer.of(context)
                end(transfer, transfer.result())
            }
            receiving.deliver()
            if .now >= nextCheck { checkTimeouts() }
        }
        if let pool = unsafe pool { unsafe weft_pool_free(pool) }
        withExtendedLifetime(usedTLS) {}
        for done in closers { done() }
    }

    private func execute(_ command: CommandQueue.Command) {
        switch command {
        case .start(let transfer):
            guard let pool = unsafe pool, unsafe transfer.start(in: pool, receiving) else {
                return end(transfer, ClientFailure.noResources)
            }
            transfers[ObjectIdentifier(transfer)] = transfer
            for tls in transfer.usedTLS { usedTLS[ObjectIdentifier(tls)] = tls }
            nextCheck = min(nextCheck, transfer.nextCheck(after: .now))
        case .resume(let transfer): transfer.resume()
        case .cancel(let transfer): end(transfer, CancellationError())
        case .close(let done):
            for transfer in transfers.values { end(transfer, ClientFailure.shutDown) }
            closers.append(done)
        }
    }

    private func end(_ transfer: Transfer, _ error: (any Error)?) {
        transfer.end(error)
        transfers[ObjectIdentifier(transfer)] = nil
        lastUse = .now
    }

    private func checkTimeouts() {
        let now = ContinuousClock.now
        nextCheck = (transfers.isEmpty ? lastUse : now) + Self.idleTime
        for transfer in transfers.values {
            if let failure = transfer.timeout(at: now) {
                end(transfer, failure)
            } else {
                nextCheck = min(nextCheck, transfer.nextCheck(after: now))
            }
        }
    }
}

/// The transfers that hold received bytes back, to hand them to their readers in large pieces.
final class ReceivingTransfers {
    private var transfers: [Transfer] = []

    var isEmpty: Bool { transfers.isEmpty }

    func add(_ transfer: Transfer) { transfers.append(transfer) }

    func deliver() {
        let due = transfers
        transfers = []
        for transfer in due { transfer.deliver() }
    }
}

extension Duration {
    var roundedUpMilliseconds: Int { Int((self / .milliseconds(1)).rounded(.up)) }
}
