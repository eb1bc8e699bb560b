// Runs `weft docker serve`: its listeners and background tasks, until a signal comes.
import BlobStore
package import BuildDriver
import CommandSupport
import GRPC
import HTTPMessages
import Linux
package import Logging
import MeshAccess
import NodeDaemon
import Settings
import TLS
import Tasks
import Transport

package struct ControlServer: Sendable {
    /// Between two readings of the TLS files.
    private static let reloadInterval = Duration.seconds(30)
    /// Between two searches for the builds of revoked callers.
    private static let revocationInterval = Duration.milliseconds(500)

    private let options: ServerOptions
    private let settings: ServerSettings
    private let environment: BuildEnvironment
    private let log: Logger

    package init(_ options: ServerOptions, _ settings: ServerSettings, environment: BuildEnvironment, log: Logger) {
        self.options = options
        self.settings = settings
        self.environment = environment
        self.log = log
    }

    /// Call it before the environment is made, which starts threads.
    package static func prepareProcess() {
        Heap.limitFragmentation()
        DescriptorLimit.raise()
    }

    /// - Parameter ready: gets the command that makes this server a builder of buildx, once it listens.
    package func run(ready: @escaping @Sendable (_ command: String) -> Void) async throws {
        // Each build reads the config anew; one that none could use is refused here.
        let mesh = try environment.openMesh().map { MeshWatch($0, environment: environment, log: log) }
        if mesh == nil { try environment.requireLocalExecution() }
        try environment.store.pins.declareComplete()
        let evictor = makeEvictor()
        async let _: Void = evictor.run()
        async let _: Void = HeapTrimming.run(on: environment.host.threads)
        switch options {
        case .socket(let path):
            let service = service(mesh) { _ in CallerRights(name: "owner", isConfined: false, fetches: .any) }
            async let _: Void? = (settings.metrics == nil ? nil : mesh)?.run {}
            let listener = try await Listener.bind(
                socket: path, service: GRPCService(service), limits: .grpc, logger: log)
            try await serve(service, on: listener, mesh, tls: nil, ready)
        case .network(let network):
            guard let mesh else {
                throw UsageError(
                    "tcp:// needs a mesh, whose CA vouches for callers: name its client config with --mesh")
            }
            try await serve(network, mesh, ready)
        }
    }

    private func makeEvictor() -> StoreEvictor {
        var logger = log
        logger.logLevel = .warning
        return .logging(
            to: logger, environment.store, budget: settings.storeBudget,
            reserve: settings.storeReserve ?? CapacitySettings.defaultReserve(onDiskOf: environment.store.diskBytes))
    }

    private func service(_ mesh: MeshWatch?, admit: @escaping @Sendable (Caller) throws -> CallerRights)
        -> ControlService
    {
        ControlService(
            BuildServer(environment, certificateHosts: settings.certificateHosts), settings,
            mesh: mesh == nil ? nil : MeshHistory(environment), log: RequestLog(log), admit: admit)
    }

    private func serve(_ network: ServerOptions.Network, _ mesh: MeshWatch, _ ready: (String) -> Void) async throws {
        let gate = CallerGate(network, mesh: mesh)
        if !gate.actsForOthers {
            log.notice(
                "this identity was not issued with --server, so CI jobs get no cache hits here on what they built elsewhere"
            )
        }
        let tls = try CurrentTLSContext(try gate.tlsSettings())
        let service = service(mesh, admit: gate.admit)
        let hasRevocations = SharedAnswer<Void>()
        async let _: Void = mesh.run { hasRevocations.give(()) }
        try await hasRevocations.value()
        let listener = try await Listener.bind(
            address: network.host, port: network.port, tls: tls, service: GRPCService(service), limits: .grpc,
            logger: log)
        async let _: Void = reload(tls, from: gate)
        async let _: Void = stopRevoked(in: service, by: gate)
        try await serve(service, on: listener, mesh, tls: tls, ready)
    }

    private func serve(
        _ service: ControlService, on listener: Listener, _ mesh: MeshWatch?, tls: CurrentTLSContext?,
        _ ready: (String) -> Void
    ) async throws {
        // Leaving this scope closes the connections, and waits for their builds to clean up.
        async let _: Void = listener.run()
        let shutdown = ServerShutdown(on: environment.signals, settings, log: log)
        let metrics = try await bind(
            ServerMetrics(
                service: service, listener: listener, shutdown: shutdown, store: environment.store, mesh: mesh, tls: tls
            ))
        async let _: Void? = metrics?.run()
        ready(options.createCommand(port: listener.port))
        await shutdown.run(listener, service)
    }

    private func bind(_ metrics: ServerMetrics) async throws -> Listener? {
        guard let address = settings.metrics else { return nil }
        do {
            return try await Listener.bind(
                address: address.host, port: address.port, tls: nil, service: metrics, limits: .pages, logger: log)
        } catch { throw UsageError("--metrics-listen: \(error): choose another address") }
    }

    private func reload(_ tls: CurrentTLSContext, from gate: CallerGate) async {
        while (try? await Task.sleep(for: Self.reloadInterval)) != nil {
            do { try tls.replace(by: try gate.tlsSettings()) } catch {
                log.warning("the earlier certificate stays in use", metadata: ["reason": "\(error)"])
            }
        }
    }

    private func stopRevoked(in service: ControlService, by gate: CallerGate) async {
        while (try? await Task.sleep(for: Self.revocationInterval)) != nil {
            service.stopBuilds { $0.flatMap(gate.revocation) }
        }
    }
}
