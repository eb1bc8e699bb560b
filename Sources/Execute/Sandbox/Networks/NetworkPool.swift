// Networks of steps' own, kept ready so that no step waits for one.
import CLinux
import Glibc
import Linux
import Synchronization

/// Hands out networks that are ready, and makes the next ones while steps run. Each serves one step, unless steps are
/// trusted. Takers work only while `serve` runs; all networks end with it, and with this process, whatever ends it.
package final class NetworkPool: Sendable {
    package struct Configuration: Sendable {
        /// Networks that wait ready; each takes about 4 MB and a process. 0 makes each when it is asked for.
        package var size: Int
        /// Addresses and networks that steps may not reach, as `10.1.0.0/16`, beside this host's own.
        package var refused: [String]
        /// Steps are of whoever runs this process, and no strangers: they reach this host by its addresses (not its
        /// loopback), unique local addresses and metadata services, have CAP_NET_RAW, and get networks that others had
        /// before them.
        package var trustsSteps = false
        /// A mount below /run that NATs are not to keep, with all that is mounted in it. It need not be mounted yet.
        package var hidden: String?
        /// PATH.
        package var searchPath: String?
        /// The network that NATs go out by; nil for this process's own.
        var host: Handle?
        /// Another program in the place of slirp4netns, for tests.
        var nat: String?

        package init(size: Int = 2, refused: [String] = [], searchPath: String? = nil) {
            self.size = size
            self.refused = refused
            self.searchPath = searchPath
        }
    }

    package struct Counts: Sendable, Equatable {
        package var ready = 0
        /// Made so far.
        package var made = 0
        /// NAT processes that ended by themselves.
        package var lost = 0
    }

    /// Networks that wait ready at most.
    package static let sizeMax = 64
    /// Networks at one time, those of running steps included.
    package static let networksMax = 256
    /// Ready networks that may be lost in a row before none is made ahead any more.
    static let lossesMax = 3

    let configuration: Configuration
    let programs: NetworkPrograms
    /// Raised for the keeper when there is something to do.
    let wake: StopSignal
    private let warn: @Sendable (String) -> Void
    private let state = Mutex(NetworkPoolState())

    /// Throws what is missing on this host and how to get it. `warn` gets sentences about networks that were lost.
    package init(
        _ configuration: Configuration = Configuration(), warn: @escaping @Sendable (String) -> Void = { _ in }
    ) throws {
        guard (0...Self.sizeMax).contains(configuration.size) else {
            throw SandboxError.request("the network pool size must be 0 to \(Self.sizeMax), not \(configuration.size)")
        }
        if let wrong = configuration.refused.first(where: { !NetworkRules.isNetwork($0) }) {
            throw SandboxError.request("\"\(wrong)\" is not an IP address or CIDR range such as 10.1.0.0/16")
        }
        self.configuration = configuration
        self.warn = warn
        programs = try NetworkPrograms(
            searchPath: configuration.searchPath, nat: configuration.nat, hiding: configuration.hidden)
        wake = try StopSignal()
    }

    /// Keeps the pool until the task is cancelled. Throws when no keeper can be started, or when one is lost whose steps are
    /// trusted: those have this host's network to go on with. May be called again after it has thrown.
    package func serve() async throws {
        var failure: any Error = SandboxError.host("the network pool is shut down")
        state.withLock { $0.reopen() }
        defer { close(failure) }
        while !Task.isCancelled {
            do {
                return try await onOwnThread { stop in
                    try ThreadRelay.run { relay in
                        var keeper = try NetworkKeeper(pool: self, stop: stop, relay: relay)
                        try keeper.run()
                    }
                }
            } catch let lost as NetworkKeeper.Lost {
                if configuration.trustsSteps {
                    failure = SandboxError.host("the step networks were lost: \(lost.reason)")
                    throw failure
                }
                warn("the step networks were lost and are being recreated: \(lost.reason)")
                _ = state.withLock { $0.loseAll() }
            } catch {
                failure = error
                throw error
            }
        }
    }

    /// A network that is ready, or the next that is. Throws why none can be made, or `CancellationError`.
    package func take() async throws -> PooledNetwork {
        // What is dropped must not end under the lock: its end takes the lock, too.
        let (found, dropped) = state.withLock { $0.takeReady() }
        wake.raise()
        defer { withExtendedLifetime(dropped) {} }
        if let found { return found }
        let ticket = state.withLock { $0.nextTicket() }
        return try await withTaskCancellationHandler {
            try await withCheckedThrowingContinuation { continuation in
                if let error = state.withLock({ $0.wait(ticket, continuation) }) {
                    return continuation.resume(throwing: error)
                }
                wake.raise()
                if Task.isCancelled { cancel(ticket) }
            }
        } onCancel: {
            cancel(ticket)
        }
    }

    package var counts: Counts { state.withLock { $0.counts } }

    private func cancel(_ ticket: Int) {
        state.withLock { $0.removeWaiting(ticket) }?.resume(throwing: CancellationError())
    }

    private func close(_ failure: any Error) {
        let (waiting, dropped) = state.withLock { $0.close(failure) }
        for continuation in waiting { continuation.resume(throwing: failure) }
        withExtendedLifetime(dropped) {}
    }
}

// For the keeper.
extension NetworkPool {
    /// Networks that nobody needs any more.
    func returned() -> [Int] { state.withLock { $0.takeReturned() } }

    /// The number of the network to make now, if one is wanted.
    func nextNumber(live: Int) -> Int? {
        state.withLock { $0.nextNumber(live: live, size: configuration.size) }
    }

    func add(_ number: Int, _ made: NetworkBuilder.Built) {
        let network = network(number, made.namespace, exit: made.nat.exit)
        state.withLock { $0.add(network, isNew: true) }?.resume(returning: network)
    }

    private func network(_ number: Int, _ namespace: Handle, exit: Handle) -> PooledNetwork {
        var passOn: (@Sendable (PooledNetwork) -> Void)?
        if configuration.trustsSteps { passOn = { [weak self] used in self?.reuse(used) } }
        return PooledNetwork(number: number, namespace: namespace, exit: exit, passOn: passOn) {
            [weak self] number in self?.giveBack(number)
        }
    }

    private func reuse(_ used: PooledNetwork) {
        let network = network(used.number, used.namespace, exit: used.exit)
        state.withLock { $0.add(network, isNew: false) }?.resume(returning: network)
    }

    private func giveBack(_ number: Int) {
        state.withLock { $0.giveBack(number) }
        wake.raise()
    }

    func failed(_ error: any Error) {
        for continuation in state.withLock({ $0.failed() }) { continuation.resume(throwing: error) }
        // Where steps are trusted, whoever takes one hears it and goes on without.
        if !configuration.trustsSteps { warn("\(error)") }
    }

    func lost(_ number: Int, complaint: String) {
        let ready = state.withLock { $0.lose(number) }
        let words = complaint.isEmpty ? "" : ": \(complaint)"
        warn("the NAT process of a \(ready == nil ? "running step's" : "pooled") network exited\(words)")
    }
}

/// Runs `body` while `pool` serves.
package func withNetworks<Result: Sendable>(
    _ pool: NetworkPool, _ body: () async throws -> Result
) async throws -> Result {
    try await withThrowingTaskGroup(of: Void.self) { group in
        group.addTask { try await pool.serve() }
        let result = try await body()
        group.cancelAll()
        return result
    }
}
