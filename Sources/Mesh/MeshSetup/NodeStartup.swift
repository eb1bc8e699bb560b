// Waits for a node that was just started: until it accepts connections, and until a condition holds in its mesh.
import CommandSupport
import Logging
import MeshAccess
import NodeState
import PKI
import PeerConnections
import Settings
import SystemPackage
import TLS
import Transport

struct NodeStartup: Sendable {
    private static let timeout = Duration.seconds(60)
    private static let interval = Duration.milliseconds(100)

    static var quiet: Logger {
        var logger = Logger(label: "mesh")
        logger.logLevel = .error
        return logger
    }

    let service: InstalledService
    let directory: FilePath
    /// Where the node is reached; it is in the node's certificate.
    let address: PeerAddress
    private let deadline = ContinuousClock.now + timeout

    init(_ service: InstalledService, _ node: NodeInstallation) {
        self.service = service
        directory = node.directory
        address = PeerAddress(host: node.host.description, port: node.port)
    }

    /// Repeats `attempt`, as the client of the node's host, until it does not throw.
    func wait(for what: String, _ attempt: @escaping @Sendable (MeshClient) async throws -> Void) async throws {
        let logger = Self.quiet
        guard
            let client = try MeshClient.open(directory.appending(ClientConfig.fileName).string, logger, warn: { _ in })
        else { return }
        try await retry("the node at \(address)") {
            let tls = PeerTLS(context: client.context.current, name: address.tlsName)
            try await PeerConnection.connect(
                to: address.host, port: address.port, tls: tls, deadline: .seconds(5), logger: logger
            ).close()
        }
        try await client.run { try await retry(what) { try await attempt(client) } }
    }

    private func retry(_ what: String, _ attempt: () async throws -> Void) async throws {
        while true {
            do { return try await attempt() } catch {
                try await service.requireRunning()
                guard .now < deadline else {
                    throw service.failure("timed out after \(TimeSpan(Self.timeout)) waiting for \(what): \(error)")
                }
            }
            try await Task.sleep(for: Self.interval)
        }
    }
}
