// Runs a shell in the sandbox of a step.
import Linux
import Sandbox
import Stages
import Synchronization

/// `ShellSession` relays between a shell and the user's terminal. The shell blocks while too much of its output is
/// undelivered.
final class ShellSession: Sendable {
    /// With more output waiting, the shell blocks.
    private static let pendingBytesMax = 256 << 10
    private static let retryInterval = Duration.milliseconds(100)

    private let exchange: TerminalExchange
    private let terminal: StepTerminal
    private let kind: String
    /// The output that is still to be sent, or nil once it cannot be delivered.
    private let pending = Mutex<[UInt8]?>([])

    /// Waits for the terminal; nil when the client declines, or after the timeout.
    init?(_ exchange: @escaping TerminalExchange, notice: String, timeout: Duration?) async throws {
        let start = ContinuousClock.now
        var reply = try await exchange(.open(notice: notice))
        while reply.state == .busy, timeout.map({ start.duration(to: .now) < $0 }) ?? true {
            try await Task.sleep(for: Self.retryInterval)
            reply = try await exchange(.open(notice: notice))
        }
        guard reply.state == .open else { return nil }
        self.exchange = exchange
        terminal = try StepTerminal(size: reply.columns > 0 ? (reply.columns, reply.rows) : nil)
        kind = reply.kind
    }

    /// Returns when the shell has exited or the client has hung up.
    func run(_ request: RunRequest, with runtime: Runtime) async throws {
        var request = request
        request.terminal = terminal
        if !kind.isEmpty {
            request.environment = request.environment.filter { !$0.hasPrefix("TERM=") } + ["TERM=" + kind]
        }
        let (wakeUps, wake) = AsyncThrowingStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        try await withThrowingTaskGroup(of: Bool.self) { group in
            group.addTask { [request] in
                do {
                    _ = try await runtime.run(request) { _, bytes in
                        while self.pending.withLock({ $0?.count ?? 0 }) > Self.pendingBytesMax {
                            BlockingThreads.pause()
                        }
                        self.pending.withLock { $0? += bytes }
                        wake.yield()
                    }
                    wake.finish()
                } catch { wake.finish(throwing: error) }
                // Its last output is still to be sent.
                return false
            }
            group.addTask {
                try await self.sendOutput(wakeUps)
                return true
            }
            group.addTask {
                try await self.receiveInput()
                return true
            }
            while let isOver = try await group.next(), !isOver {}
            group.cancelAll()
        }
    }

    private func sendOutput(_ wakeUps: AsyncThrowingStream<Void, any Error>) async throws {
        defer { pending.withLock { $0 = nil } }
        for try await _ in wakeUps {
            let bytes = pending.withLock { Swift.exchange(&$0, with: []) } ?? []
            if !bytes.isEmpty, try await exchange(.write(bytes)).state == .closed { return }
        }
    }

    private func receiveInput() async throws {
        while case let reply = try await exchange(.read), reply.state != .closed {
            try Task.checkCancellation()
            terminal.resize(to: (reply.columns, reply.rows))
            var rest = reply.input[...]
            while !rest.isEmpty {
                rest.removeFirst(terminal.send(rest))
                if !rest.isEmpty { try await Task.sleep(for: Self.retryInterval) }
            }
            guard reply.state == .endOfInput else { continue }
            terminal.endInput()
            try await Task.sleep(for: Self.retryInterval)
        }
    }
}
