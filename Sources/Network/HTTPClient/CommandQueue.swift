// Carries commands from tasks to the thread that runs a pool's transfers, and starts that thread.
import CCurl
import Glibc
import Linux
import Synchronization

final class CommandQueue: Sendable {
    enum Command: Sendable {
        case start(Transfer)
        /// Its reader has caught up, or its upload has more bytes.
        case resume(Transfer)
        case cancel(Transfer)
        /// Calls back when the connections are closed.
        case close(@Sendable () -> Void)
    }

    private struct State {
        var commands: [Command] = []
        /// Interrupts the thread's wait; nil without a thread.
        var wakeup: Int32?
        var isClosed = false

        mutating func append(_ command: Command) -> Bool {
            guard let wakeup else { return false }
            if commands.isEmpty { weft_curl_wakeup_signal(wakeup) }
            commands.append(command)
            return true
        }
    }

    private let state = Mutex(State())
    private let connectionsPerHostMax: Int

    init(connectionsPerHostMax: Int) { self.connectionsPerHostMax = connectionsPerHostMax }

    func start(_ transfer: Transfer) throws {
        try state.withLock { state in
            guard !state.isClosed else { throw ClientFailure.shutDown }
            if state.wakeup == nil { state.wakeup = try startThread() }
            _ = state.append(.start(transfer))
        }
    }

    /// Without a thread there is no transfer that the command could concern.
    func post(_ command: Command) { _ = state.withLock { $0.append(command) } }

    func close(then done: @escaping @Sendable () -> Void) {
        let isPosted = state.withLock { state in
            state.isClosed = true
            return state.append(.close(done))
        }
        if !isPosted { done() }
    }

    func take() -> [Command] {
        state.withLock { state in
            defer { state.commands = [] }
            return state.commands
        }
    }

    /// False when commands wait. After true the thread must end; the next transfer starts another.
    func retireThread() -> Bool {
        state.withLock { state in
            guard state.commands.isEmpty else { return false }
            if let wakeup = state.wakeup.take() { Glibc.close(wakeup) }
            return true
        }
    }

    private func startThread() throws -> Int32 {
        let wakeup = weft_curl_wakeup_open()
        guard wakeup >= 0 else { throw ClientFailure.noResources }
        let thread = WorkerThread {
            weft_curl_prepare_thread()
            TransferLoop(self, wakeup: wakeup, connectionsPerHostMax: self.connectionsPerHostMax).run()
        }
        guard thread != nil else {
            Glibc.close(wakeup)
            throw ClientFailure.noResources
        }
        return wakeup
    }
}
