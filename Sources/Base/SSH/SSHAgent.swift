// One agent of a command: the user's running one, a remote caller's, or key files in an ssh-agent started on demand.
import Dispatch
import Glibc
package import Linux
import Synchronization

package final class SSHAgent: Sendable {
    enum Source: Sendable {
        case socket(String)
        case forwarded(@Sendable (_ request: [[UInt8]]) async throws -> [UInt8])
        /// A key that can't be loaded is an error.
        case keys([SSHKey])
        /// A key that can't be loaded is left out with a warning: the build may not need it.
        case defaultKeys([SSHKey])
        /// Fails at the first request, so a build that makes none succeeds.
        case unusable(SSHAgentError)
    }

    private struct State {
        var keys: [SSHKey] = []
        /// Holds nil when no agent could be started for default keys.
        var process: Result<AgentProcess?, any Error>?
    }

    /// For one request. An agent may wait for a confirmation, or for a touch of a security key.
    package static let timeout = Duration.seconds(120)

    let source: Source
    private let host: SSHHost
    private let state = Mutex(State())

    init(_ source: Source, host: SSHHost) {
        self.source = source
        self.host = host
        switch source {
        case .socket, .forwarded, .unusable: break
        case .keys(let keys), .defaultKeys(let keys): state.withLock { $0.keys = keys }
        }
    }

    /// Whether `user` reaches it without a relay, through the SSH_AUTH_SOCK that this process was given.
    package func isInherited(by user: UInt32?) -> Bool {
        guard case .socket(let path) = source else { return false }
        return user == nil || (try? Kernel.status(of: Self.open(path)))?.owner == user
    }

    /// Prompts now, so that no prompt appears among the output of steps.
    package func askForPassphrases() { state.withLock { ask(&$0.keys) } }

    private func ask(_ keys: inout [SSHKey]) {
        for index in keys.indices where keys[index].needsPassphrase {
            keys[index].passphrase = host.prompt?("Enter passphrase for ssh key \(keys[index].path): ") ?? ""
        }
    }

    /// The agent's reply to a request (see `AgentProtocol`), or a failure message for one that is not allowed.
    package func exchange(_ request: [[UInt8]]) async throws -> [UInt8] {
        try await onOwnThread { try self.exchange(request, stop: $0) }
    }

    func exchange(_ request: [[UInt8]], stop: StopSignal) throws -> [UInt8] {
        // The relay of a node has checked it, too, but a node is not trusted with that.
        guard AgentProtocol.allows(request) else { return AgentProtocol.failure }
        if case .forwarded(let exchange) = source { return try Self.wait(stop: stop) { try await exchange(request) } }
        let process = try started()
        do {
            let file = if case .socket(let path) = source { try Self.open(path) } else { process?.socket }
            guard let file else { return AgentProtocol.replyWithoutKeys(to: request) }
            let socket = try AgentSocket(connectingTo: file)
            let deadline = ContinuousClock.now + Self.timeout
            var reply: [UInt8] = []
            for message in request {
                try socket.send(message)
                reply = try socket.receive(stop: stop, until: deadline)
            }
            return reply
        } catch  where !(error is CancellationError) {
            let name = if case .socket(let path) = source { "the SSH agent at \(path)" } else { "ssh-agent" }
            throw SSHAgentError("no reply from \(name): \(error)")
        }
    }

    /// Blocks a thread that is not the concurrency runtime's.
    private static func wait(
        stop: StopSignal, for reply: @escaping @Sendable () async throws -> [UInt8]
    ) throws -> [UInt8] {
        let done = DispatchSemaphore(value: 0)
        let result = Mutex<Result<[UInt8], any Error>?>(nil)
        let task = Task {
            do {
                let bytes = try await reply()
                result.withLock { $0 = .success(bytes) }
            } catch { result.withLock { $0 = .failure(error) } }
            done.signal()
        }
        defer { task.cancel() }
        let deadline = ContinuousClock.now + timeout
        while done.wait(timeout: .now() + .milliseconds(100)) == .timedOut, .now < deadline {
            var raised = pollfd(fd: stop.handle.raw, events: Int16(POLLIN), revents: 0)
            // Safety: the call only fills in `raised`.
            if unsafe poll(&raised, 1, 0) > 0 { throw CancellationError() }
        }
        guard let result = result.withLock({ $0 }) else { throw SSHAgentError("no reply from the caller's SSH agent") }
        return try result.get()
    }

    static func open(_ socket: String) throws(SystemError) -> Handle {
        try Kernel.open(try FileName(socket), flags: Kernel.pathOnly)
    }

    private func started() throws -> AgentProcess? {
        if case .socket = source { return nil }
        if case .unusable(let error) = source { throw error }
        return try state.withLock { state in
            if let process = state.process { return try process.get() }
            ask(&state.keys)
            let process = Result { [keys = state.keys] in try start(keys) }
            state = State(process: process)
            return try process.get()
        }
    }

    private func start(_ keys: [SSHKey]) throws -> AgentProcess? {
        guard case .defaultKeys = source else { return try AgentProcess(keys: keys, host: host) { throw $0 } }
        do {
            return try AgentProcess(keys: keys, host: host) { host.warn("\($0)") }
        } catch {
            host.warn("the default SSH keys are not used: \(error)")
            return nil
        }
    }

    /// Runs `body` with the path of a socket that only `owner` and root can open. ssh-agent itself serves no other user
    /// than its own. When `body` throws and the agent has failed, the agent's error is thrown: it is the cause.
    package func withSocket<Value>(for owner: FileOwner?, _ body: (String) throws -> Value) throws -> Value {
        let directory = try SocketDirectory(temporaryDirectory: host.environment["TMPDIR"])
        let stop = try StopSignal()
        defer { withExtendedLifetime(directory) { stop.raise() } }
        let owner = owner ?? FileOwner(uid: geteuid(), gid: getegid())
        let relay = try AgentRelay(in: directory.path, owner: owner, mode: 0o600)
        relay.serve(self, stop: stop)
        try Kernel.changeMode(try FileName(directory.path), 0o711)
        do {
            return try body(directory.socket)
        } catch {
            try relay.checkAgent()
            throw error
        }
    }
}

extension SSHKey {
    var needsPassphrase: Bool { passphrase == nil && isEncrypted }
}
