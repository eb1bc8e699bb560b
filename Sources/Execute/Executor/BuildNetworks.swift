// Gives each step of a local build a network of its own, where the host supports that.
import Sandbox
import Stages
import Synchronization

/// `BuildNetworks` starts its pool when the first step needs it. If the host cannot create networks, steps share the
/// host's network, with one warning.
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

    /// - Parameter warn: is called once if steps fall back to the host's network, and once for each lost network, which
    /// affects only its step.
    package convenience init(warn: @escaping @Sendable (String) -> Void) {
        // One network is kept ready for a step that starts beside the first.
        self.init(NetworkPool.Configuration(size: 1), warn: warn)
    }

    init(_ configuration: NetworkPool.Configuration, warn: @escaping @Sendable (String) -> Void) {
        var configuration = configuration
        configuration.trustsSteps = true
        self.configuration = configuration
        self.warn = warn
    }

    /// Starts the pool early, for a step that will soon need a network.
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

    /// Destroys all networks. Call it when no step runs any more.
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
                    // The error reaches the callers of `take`.
                    do { try await pool.serve() } catch {}
                }
                return pool
            }
        } catch {
            giveUp("\(error)")
            return nil
        }
    }

    /// Makes later steps share the host's network. Running steps keep their own.
    private func giveUp(_ reason: String) {
        let isFirst = state.withLock { !exchange(&$0.isGivenUp, with: true) }
        guard isFirst else { return }
        warn("steps share this host's network: \(reason) (set --backend-network=host to make this explicit)")
    }

    /// Whether a step with these proxies of its caller needs this host's network.
    func mustShare(with variables: [String]) -> Bool {
        guard let proxy = LocalProxy.name(in: variables) else { return false }
        let isFirst = state.withLock { !exchange(&$0.namesProxy, with: true) }
        if isFirst {
            warn(
                "steps share this host's network because \(proxy) points to a proxy that is reachable only from this "
                    + "host")
        }
        return true
    }
}
