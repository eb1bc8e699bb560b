// Networks for steps that whoever runs weft here makes: one of its own for each, where this host can give them.
import Sandbox
import Synchronization

/// Nothing is started before the first step. Where there can be no such networks steps have this host's.
package final class BuildNetworks: Sendable {
    private struct State {
        var pool: NetworkPool?
        var serving: Task<Void, Never>?
        /// Steps have this host's network from now on.
        var isGivenUp = false
        var namesProxy = false
    }

    private let configuration: NetworkPool.Configuration
    private let warn: @Sendable (String) -> Void
    private let state = Mutex(State())

    /// `warn` gets a sentence, once, when steps have this host's network though nobody asked for that; and one for each
    /// network that was lost, which costs no more than its step.
    package convenience init(warn: @escaping @Sendable (String) -> Void) {
        // One waits ready, for a step beside the first.
        self.init(NetworkPool.Configuration(size: 1), warn: warn)
    }

    init(_ configuration: NetworkPool.Configuration, warn: @escaping @Sendable (String) -> Void) {
        var configuration = configuration
        configuration.trustsSteps = true
        self.configuration = configuration
        self.warn = warn
    }

    /// For a step that will soon want a network.
    func prepare() { _ = usedPool() }

    /// The network of one step. Throws `CancellationError` only.
    func take() async throws -> RunRequest.Network {
        guard let pool = usedPool() else { return .host }
        do {
            return .nat(try await pool.take())
        } catch let error as CancellationError {
            throw error
        } catch {
            giveUp("\(error)")
            return .host
        }
    }

    /// For a server's next build: one failure must not give all later steps this host's network.
    package func retry() { state.withLock { $0.isGivenUp = false } }

    /// Takes all networks apart: no step runs any more.
    package func end() async {
        guard let serving = state.withLock({ $0.serving }) else { return }
        serving.cancel()
        await serving.value
    }

    /// Nil where steps have this host's network.
    func usedPool() -> NetworkPool? {
        do {
            return try state.withLock { state -> NetworkPool? in
                guard !state.isGivenUp else { return nil }
                if let pool = state.pool { return pool }
                let pool = try NetworkPool(configuration, warn: warn)
                state.pool = pool
                state.serving = Task {
                    // Who takes a network hears why there is none.
                    do { try await pool.serve() } catch {}
                }
                return pool
            }
        } catch {
            giveUp("\(error)")
            return nil
        }
    }

    /// Networks that running steps have stay theirs.
    private func giveUp(_ reason: String) {
        let isFirst = state.withLock { state in
            defer { state.isGivenUp = true }
            return !state.isGivenUp
        }
        guard isFirst else { return }
        warn("steps share this host's network: \(reason) (set --backend-network=host to make this explicit)")
    }

    /// Whether a step with these variables needs this host's network.
    func mustShare(with variables: [String]) -> Bool {
        guard let proxy = LocalProxy.name(in: variables) else { return false }
        let isFirst = state.withLock { state in
            defer { state.namesProxy = true }
            return !state.namesProxy
        }
        if isFirst {
            warn(
                "steps share this host's network because \(proxy) points to a proxy that is reachable only from this "
                    + "host")
        }
        return true
    }
}
