// A client's way into a mesh: its config, its certificate, and links to nodes.
import CommandSupport
package import Logging
package import MeshProtocol
package import NodeState
package import PKI
package import PeerConnections
import RPC
package import RemoteExecution
package import Settings
import SystemPackage
package import TLS
import Tasks

package struct MeshClient: Sendable {
    package typealias Warning = @Sendable (String) -> Void

    package let settings: ClientSettings
    /// As its certificate says.
    package let own: CertifiedPeer
    let renewal: CertificateRenewal
    package let files: MeshFiles
    /// With what new links begin.
    package let context: CurrentTLSContext
    /// Hears what people should know of the certificate.
    package let warn: Warning
    package let links: PeerLinks
    package let verdicts: StepVerdicts
    private let denials: DenialNews
    package let denied: DeniedPeers
    /// The fingerprint of its authority: two meshes never have the same.
    package let mesh: String

    /// Nil where no config says that there is a mesh, or only one that can't be used and that nobody named.
    package static func open(_ option: String?, _ logger: Logger, warn: @escaping Warning) throws -> MeshClient? {
        guard let settings = try SettingsFile.client(option: option, unfit: warn) else { return nil }
        return try MeshClient(settings, logger, warn: warn)
    }

    package init(_ settings: ClientSettings, _ logger: Logger, warn: @escaping Warning) throws {
        self.settings = settings
        self.warn = warn
        let authority = try AuthorityCertificate(file: FilePath(settings.authority))
        mesh = authority.fingerprint
        let memory = FilePath(settings.certificate).removingLastComponent().appending(DeniedPeers.memoryName)
        let denied = DeniedPeers(authority, memory: settings.isFromEnvironment ? nil : memory, logger: logger)
        self.denied = denied
        renewal = try CertificateRenewal(settings.tls, denied, logger)
        try renewal.settle()
        files = MeshFiles(settings.tls)
        let read = try files.read(for: settings)
        own = read.peer
        verdicts = try StepVerdicts(files, signer: nil, denials: { denied.current }, logger)
        let name = PeerIdentity(read.peer).asClient.name
        var limits = CallLimits()
        // The builds of a server can exceed the bytes of requests that a node accepts at once.
        limits.busyRetryPause = .milliseconds(200)
        let system = MeshSystem(
            name: name,
            clock: MeshClock(ContinuousClock(), timerMax: MeshClock.realTimerMax), limits: limits)
        context = try CurrentTLSContext(read.settings(.client))
        let join = Self.join(settings)
        links = PeerLinks(
            system: system, context: context, denied: denied, entries: join, absenceMax: LastingStages.absenceMax,
            logger: logger)
        denials = DenialNews(denied, links) { join }
    }

    /// Whether a client that is opened now would have the same config and identity. Throws if it could not be opened with the
    /// certificate, such as after its expiry.
    package func isCurrent(for settings: ClientSettings) throws -> Bool {
        try settings == self.settings && files.read(for: settings).peer == own
    }

    package var join: [PeerAddress] { Self.join(settings) }

    private static func join(_ settings: ClientSettings) -> [PeerAddress] {
        settings.join.map { PeerAddress(host: $0.host, port: $0.port) }
    }

    /// For nodes of the config to say whom the mesh denies, before any of them is given work.
    private static let denialTimeMax = Duration.seconds(1)
    /// For nodes to hear what they are to stop.
    private static let settleTimeMax = Duration.seconds(1)

    /// Runs `body` while the links run.
    package func run<Value: Sendable>(_ body: @escaping @Sendable () async throws -> Value) async throws -> Value {
        try await withThrowingTaskGroup(of: Value?.self) { group in
            group.addTask { [links] in
                await links.run()
                return nil
            }
            group.addTask { [denials] in
                await denials.run()
                return nil
            }
            let compared = SharedAnswer<Void>()
            group.addTask { [denials, join] in
                // All are asked, since a revoked node would hide its revocation.
                await denials.compare(with: join)
                compared.give(())
                return nil
            }
            group.addTask { [links] in
                // A distant node is not given up: it answers on its first connection, while the link is being set up there.
                await compared.wait(atMost: Self.denialTimeMax)
                await keepCertificate()
                let result: Result<Value, any Error>
                do { result = .success(try await body()) } catch { result = .failure(error) }
                await links.system.settle(within: Self.settleTimeMax)
                return try result.get()
            }
            while let value = try await group.next() {
                guard let value else { continue }
                group.cancelAll()
                return value
            }
            throw CancellationError()
        }
    }

    /// Asks each node of the config for its revocation list until the task is cancelled. A silent one delays no other.
    package func pollRevocations(every interval: Duration, onAnswer: @escaping @Sendable () -> Void) async {
        await withDiscardingTaskGroup { group in
            for node in join {
                group.addTask {
                    repeat {
                        if await denials.compare(with: node) { onAnswer() }
                    } while (try? await Task.sleep(for: interval)) != nil
                }
            }
        }
    }

    /// What a node says of itself; nil when it says nothing in time.
    package func card(at address: PeerAddress) async -> NodeInfo? { await answer(of: address) { try await $0.card() } }

    /// What a node says of its part in the ledger; nil when it says nothing in time.
    package func voterStatus(at address: PeerAddress) async -> VoterStatus? {
        await answer(of: address) { desk in
            guard case .status(let status) = try await desk.ledger(LedgerQuery(.status)) else { return nil }
            return status
        }
    }

    /// Nil when there is none in time.
    package func answer<Value: Sendable>(
        of address: PeerAddress, within timeout: Duration = answerTimeMax,
        _ question: @escaping @Sendable (NodeService) async throws -> Value?
    ) async -> Value? {
        try? await Deadline.within(timeout, otherwise: CancellationError()) { [links] in
            try await question(links.node(at: address).desk)
        }
    }

    package static let answerTimeMax = Duration.seconds(2)

    /// The first node of the config that answers.
    package func desk() async throws -> NodeService {
        let (desk, failures) = try await firstAnswer(of: join) { [links] in try await links.node(at: $0).desk }
        if let desk { return desk }
        if let outage = MeshOutage.rejection(in: failures) {
            throw UsageError(outage.summary + outage.details)
        }
        let reasons = zip(join, failures).map { "\($0): \($1)" }
        throw UsageError("no mesh node is reachable:\n  " + reasons.joined(separator: "\n  "))
    }
}
