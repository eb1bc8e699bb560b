// The server's own link to its mesh: it brings revocations, shows whether nodes answer, and follows a replaced identity.

import BuildDriver
import CommandSupport
import Logging
import MeshAccess
import PKI
import PeerConnections
import Settings
import Synchronization

final class MeshWatch: Sendable {
    private struct State {
        var client: MeshClient
        var answeredAt: ContinuousClock.Instant?
        /// Why the config or the identity can't be read now. Builds read them too, and would fail.
        var configProblem: String?
    }

    private static let interval = Duration.seconds(2)
    /// Of so many intervals, one renews the certificate if that is due.
    private static let roundsPerRenewal = 15
    /// Longer than the restart of a node.
    private static let silenceMax = Duration.seconds(15)

    private let environment: BuildEnvironment
    private let log: Logger
    private let state: Mutex<State>

    init(_ client: MeshClient, environment: BuildEnvironment, log: Logger) {
        self.environment = environment
        self.log = log
        state = Mutex(State(client: client))
    }

    var client: MeshClient { state.withLock { $0.client } }

    /// Why a build could not use the mesh now.
    var problem: String? {
        let state = state.withLock { $0 }
        if let problem = state.configProblem { return problem }
        if state.client.denied.current.isDenied(state.client.own) != nil { return "the server's identity is revoked" }
        guard let time = state.answeredAt, time.duration(to: .now) < Self.silenceMax else {
            return "no mesh node is reachable, or accepts the server's identity"
        }
        return nil
    }

    /// Runs until it is cancelled.
    ///
    /// - Parameter ready: called once the nodes have been asked for their revocations.
    func run(ready: @escaping @Sendable () -> Void) async {
        while !Task.isCancelled {
            let current = client
            let next = try? await current.run { [self] in
                ready()
                return try await successor(of: current)
            }
            guard let next else { return }
            next.denied.take(current.denied.signed.text)
            state.withLock { $0.client = next }
            log.notice("the mesh config or identity has changed", metadata: ["identity": "\(next.own.name)"])
        }
    }

    private func successor(of current: MeshClient) async throws -> MeshClient {
        async let _: Void = current.pollRevocations(every: Self.interval) {
            self.state.withLock { $0.answeredAt = .now }
        }
        var round = 0
        while true {
            try await Task.sleep(for: Self.interval)
            round += 1
            do {
                if round % Self.roundsPerRenewal == 0 { try await current.refreshCertificate() }
                guard let settings = try environment.meshSettings() else { throw UsageError("the mesh config is gone") }
                let next = try current.isCurrent(for: settings) ? nil : environment.openMesh()
                state.withLock { $0.configProblem = nil }
                if let next { return next }
            } catch {
                let isNew = state.withLock { exchange(&$0.configProblem, with: "\(error)") } != "\(error)"
                if isNew { log.warning("cannot read the mesh config or identity", metadata: ["reason": "\(error)"]) }
            }
        }
    }
}
