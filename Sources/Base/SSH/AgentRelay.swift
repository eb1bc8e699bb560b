// A socket that looks like an agent's to ssh, and passes each request on.
import Glibc
package import Linux
import Synchronization

/// Nothing is passed on until a client sends a request, so an unused relay costs a socket and a waiting thread.
package final class AgentRelay: Sendable {
    /// Connections that are served at once; further ones are closed.
    package static let connectionsMax = 128
    static let socketName = "agent"

    /// Open on the socket's inode, to mount it by.
    package let file: Handle
    private let listener: Handle
    private let connections = Atomic(0)
    private let failure = Mutex<(any Error)?>(nil)

    /// - Parameter directory: closed to other users, who could otherwise connect before `mode` is set.
    package init(in directory: String, owner: FileOwner, mode: UInt32) throws {
        let directory = try Kernel.openDirectory(try FileName(directory))
        let name = try FileName(Self.socketName)
        listener = try AgentSocket.listen(as: Self.socketName, in: directory)
        try Kernel.chown(name, at: directory, owner)
        try Kernel.changeMode(name, at: directory, mode)
        file = try Kernel.open(name, at: directory, flags: Kernel.pathOnly)
    }

    /// Throws the first error of the agent. It is known before the client that met it sees its connection close.
    package func checkAgent() throws { if let error = failure.withLock({ $0 }) { throw error } }

    /// Serves until the task is cancelled or `exchange` throws, and throws that.
    package func serve(_ exchange: @escaping @Sendable ([[UInt8]]) async throws -> [UInt8]) async throws {
        try await withThrowingDiscardingTaskGroup { group in
            while true {
                let client = try await onOwnThread { try self.accept(stop: $0) }
                group.addTask {
                    defer { self.release(client) }
                    do {
                        while let request = try await onOwnThread({ client.nextRequest(stop: $0) }) {
                            let reply = try await exchange(request)
                            try await onOwnThread { _ in client.send(reply, to: request) }
                        }
                    } catch { self.fail(error) }
                }
            }
        }
    }

    /// The same for a caller that blocks a thread of the concurrency runtime: tasks might find none to run on.
    func serve(_ agent: SSHAgent, stop: StopSignal) {
        WorkerThread.detach {
            while let client = try? self.accept(stop: stop) {
                WorkerThread.detach {
                    defer { self.release(client) }
                    do {
                        while let request = client.nextRequest(stop: stop) {
                            client.send(try agent.exchange(request, stop: stop), to: request)
                        }
                    } catch { self.fail(error) }
                }
            }
        }
    }

    /// Shutting the listener down wakes `accept`, and refuses later connections.
    private func fail(_ error: any Error) {
        failure.withLock { $0 = $0 ?? error }
        shutdown(listener.raw, CInt(SHUT_RDWR))
    }

    private func release(_ client: RelayClient) {
        connections.subtract(1, ordering: .relaxed)
        client.close()
    }

    private func accept(stop: StopSignal) throws -> RelayClient {
        while true {
            try listener.waitUntilReadable(stop: stop)
            try checkAgent()
            let raw = Glibc.accept(listener.raw, nil, nil)
            if raw < 0, errno == EINTR || errno == ECONNABORTED { continue }
            let handle = Handle(owning: try Kernel.check(raw, "accept on", "the SSH agent's socket"))
            _ = fcntl(raw, F_SETFD, FD_CLOEXEC)
            guard connections.load(ordering: .relaxed) < Self.connectionsMax else { continue }
            connections.add(1, ordering: .relaxed)
            return RelayClient(AgentSocket(handle))
        }
    }
}

/// One connection to a relay. What its client does wrong ends this connection and nothing else.
private final class RelayClient: Sendable {
    private let socket: AgentSocket
    private let bindings = Mutex<[[UInt8]]>([])

    init(_ socket: AgentSocket) { self.socket = socket }

    /// The next request that is allowed; nil at the end of the connection.
    func nextRequest(stop: StopSignal) -> [[UInt8]]? {
        while let message = try? socket.receive(stop: stop) {
            let request = bindings.withLock { $0 } + [message]
            if AgentProtocol.allows(request) { return request }
            guard (try? socket.send(AgentProtocol.failure)) != nil else { break }
        }
        return nil
    }

    func send(_ reply: [UInt8], to request: [[UInt8]]) {
        if reply == AgentProtocol.success, request.allSatisfy(AgentProtocol.isBinding) {
            bindings.withLock { $0 = request }
        }
        // After half a message nothing more can be sent.
        if (try? socket.send(reply)) == nil { close() }
    }

    func close() { shutdown(socket.handle.raw, CInt(SHUT_RDWR)) }
}
