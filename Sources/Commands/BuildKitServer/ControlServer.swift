// Runs `weft docker serve`: listens until a signal comes, then stops its builds.
import BlobStore
package import BuildDriver
import CommandSupport
import GRPC
import HTTPMessages
import Logging
import MeshAccess
import NodeDaemon
import Reports
import Settings
import TLS
import Transport

package struct ControlServer: Sendable {
    /// Between two readings of the TLS files.
    private static let reloadInterval = Duration.seconds(30)

    /// `RUN --network=host` fails unless the caller has allowed it.
    package var requiresEntitlements = false
    private let evictor: StoreEvictor
    private let options: ServerOptions
    private let environment: BuildEnvironment

    /// - Parameters:
    ///   - budget: the most bytes that the store may have; nil for no limit.
    ///   - reserve: the bytes that stay free on its disk; nil for a node's default.
    package init(_ options: ServerOptions, budget: Int64?, reserve: Int64?, environment: BuildEnvironment) {
        self.options = options
        self.environment = environment
        var logger = Logger(label: "store")
        logger.logLevel = .warning
        evictor = .logging(
            to: logger, environment.store, budget: budget,
            reserve: reserve ?? CapacitySettings.defaultReserve(onDiskOf: environment.store.diskBytes))
    }

    /// - Parameter ready: gets the command that makes this server a builder of buildx, once it listens.
    package func run(ready: @escaping @Sendable (_ command: String) -> Void) async throws {
        DescriptorLimit.raise()
        // Each build reads the config anew; one that none could use is refused here.
        let mesh = try environment.openMesh()
        if mesh == nil { try environment.requireLocalExecution() }
        try environment.store.pins.declareComplete()
        async let _: Void = evictor.run()
        switch options {
        case .socket(let path):
            let owner = CallerRights(name: "owner", isConfined: false, fetches: .any)
            let service = service { _ in owner }
            await serve(
                try await Listener.bind(socket: path, service: service, limits: .grpc, logger: environment.host.logger),
                ready)
        case .network(let network):
            guard let mesh else {
                throw UsageError(
                    "tcp:// needs a mesh, whose CA vouches for callers: name its client config with --mesh")
            }
            // Its links bring news of revoked certificates.
            try await mesh.run { try await serve(network, mesh, ready) }
        }
    }

    private func service(admit: @escaping @Sendable (Caller) throws -> CallerRights) -> GRPCService {
        GRPCService(ControlService(BuildServer(environment), requiresEntitlements: requiresEntitlements, admit: admit))
    }

    private func serve(_ network: ServerOptions.Network, _ mesh: MeshClient, _ ready: (String) -> Void) async throws {
        let gate = CallerGate(network, mesh: mesh)
        let tls = try CurrentTLSContext(try gate.tlsSettings())
        let listener = try await Listener.bind(
            address: network.host, port: network.port, tls: tls,
            service: service(admit: gate.admit),
            limits: .grpc, logger: environment.host.logger)
        async let _: Void = reload(tls, from: gate, mesh)
        await serve(listener, ready)
    }

    private func serve(_ listener: Listener, _ ready: (String) -> Void) async {
        ready(options.createCommand(port: listener.port))
        let running = Task { await listener.run() }
        environment.signals.call { running.cancel() }
        await running.value
    }

    private func reload(_ tls: CurrentTLSContext, from gate: CallerGate, _ mesh: MeshClient) async {
        while (try? await Task.sleep(for: Self.reloadInterval)) != nil {
            do { try await mesh.refreshCertificate() } catch {
                environment.report(.warning("the server may no longer hear of revoked callers: \(error)"))
            }
            do { try tls.replace(by: try gate.tlsSettings()) } catch {
                environment.report(.warning("the earlier certificate stays in use: \(error)"))
            }
        }
    }
}
