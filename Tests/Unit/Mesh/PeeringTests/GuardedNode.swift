// A real node host with one layer, one cached step and one log, and a link to it for each kind of identity.
import BlobStore
import BuildRecords
import Digests
import Executor
import Fetching
import Foundation
import Gossip
import HTTPMessages
import HTTPTypes
import Images
import Linux
import MeshProtocol
import NodeState
import PKI
import RPC
import Registry
import Stages
import SystemPackage
import TLS
import Testing
import Transport

@testable import BlobExchange
@testable import PeerConnections
@testable import RemoteExecution

enum Identity: String, CaseIterable {
    case client, colleague, administrator, otherClass, server, node, nodeHost
    case protected, review, otherRepository, jobWithoutScope, clientWithJobsName

    func subject() throws -> CertificateSubject {
        let isNode = [.node, .nodeHost].contains(self)
        let isOfShop = [.protected, .review, .clientWithJobsName].contains(self)
        var subject = try CertificateSubject(
            name: isOfShop ? "gitlab.shop" : rawValue.lowercased(), role: isNode ? .node : .client,
            classes: [self == .otherClass ? "other" : "ci"])
        subject.isServer = self == .server
        let scope = [Self.protected: "shop", .review: "shop.fix", .otherRepository: "cart"][self]
        subject.scope = scope.map { CertifiedScope(id: $0, repository: "acme/" + $0) }
        if scope != nil || self == .jobWithoutScope { subject.job = CertifiedJob(link: "job", branch: "main") }
        return subject
    }
}

private struct NoSigner: RecordSigner {
    func signature(of message: [UInt8]) -> [UInt8] { [] }
    func isGenuine(_ signature: [UInt8], of message: [UInt8], by name: NodeName, key: [UInt8]) -> Bool { false }
}

struct GuardedNode {
    static let tar = [UInt8](repeating: 0, count: 1_024)
    static let layer = LayerID(diffID: BlobDigest(of: tar), byteCount: Int64(tar.count))
    static let step = StageDigest(of: ["step"])

    let nodes: TestNodes
    let node: TestNode
    let host: NodeHost
    private let verdicts: StepVerdicts
    private let registry: RegistryClient

    init() async throws {
        let nodes = try TestNodes()
        let node = try await nodes.add("worker")
        let makers = try Makers()
        let threads = BlockingThreads(count: 4)
        verdicts = makers.verdicts(try makers.signer("worker"))
        registry = RegistryClient(RegistryConfiguration(now: { 0 }, jitter: { 0 }, logger: nodes.logger))
        let runner = NodeRunner(
            store: node.store, fetcher: LayerFetcher(store: node.store, registry: registry),
            runtimes: RuntimeChoice(preferred: nil) { _ in }, inputs: NoInputs(), threads: threads,
            stateRoot: node.store.root.appending("state").string, witness: verdicts)
        let facts = NodeHost.Facts(
            name: "worker", version: "", zone: "", peerAddress: "", registryAddress: "", slots: 1, transfers: 1,
            memoryBytes: nil, platforms: PlatformSupport(host: Platform(os: "linux", architecture: "amd64")))
        let health = NodeHealth.World(
            clock: MeshClock(ContinuousClock()), trial: {}, suspectsFault: { false }, changed: { _ in })
        let records = RecordStore(
            at: node.store.root.appending("builds"), limits: RecordLimits(bytes: 1 << 20, age: .seconds(60)),
            now: { 1 }, refusal: { _ in nil })
        host = NodeHost(
            facts, store: node.store, runner: runner, layers: node.layers,
            contexts: PeerContexts(store: node.store, links: node.links) { [] }, access: node.access, threads: threads,
            health: NodeHealth(health), records: records, surroundings: try Self.surroundings(verdicts, nodes),
            logger: nodes.logger)
        self.nodes = nodes
        self.node = node
    }

    private static func surroundings(_ verdicts: StepVerdicts, _ nodes: TestNodes) throws -> NodeHost.Surroundings {
        let start = Gossip.Moment(nanoseconds: 0)
        let holdings = Holdings(
            name: try #require(NodeName("worker")), key: [], epoch: 1, signer: NoSigner(), seed: 1, at: start)
        let world = AvailabilityKeeper.World(
            send: { _, _ in }, hear: { _ in }, distance: { _ in 0 }, moment: { start }, sleep: { _ in })
        return NodeHost.Surroundings(
            rows: { [] }, gossip: { _, _ in }, availability: AvailabilityKeeper(holdings, world: world),
            certificate: { _, _ in .keyless }, draining: { _ in }, mayAdminister: { $0.name == "administrator" },
            refusals: Refusals(at: "worker", logger: nodes.logger), share: { _ in 0 }, policy: { _ in .owner },
            scope: { StepScope(CachePartition(name: $0)) }, verdicts: verdicts)
    }

    private static func links(of identity: Identity, _ nodes: TestNodes) throws -> PeerLinks {
        let subject = try identity.subject()
        let name = identity == .nodeHost ? PeerIdentity.guest(of: subject.name) : subject.name
        return PeerLinks(
            system: MeshSystem(name: name, clock: MeshClock(ContinuousClock())),
            context: try CurrentTLSContext(nodes.settings(.client, subject)),
            denied: DeniedPeers(nodes.authority.certificate, memory: nil, logger: nodes.logger), absenceMax: .zero,
            logger: nodes.logger)
    }

    /// A node keeps one link for each name, so identities of one name take turns.
    func connect<Value>(_ identity: Identity, _ body: (Connection) async throws -> Value) async throws -> Value {
        let links = try Self.links(of: identity, nodes)
        return try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { await links.run() }
            defer { group.cancelAll() }
            let desk = try await links.node(at: node.address).desk
            return try await body(Connection(links: links, address: node.address, desk: desk))
        }
    }

    func run(_ body: () async throws -> Void) async throws {
        let desk = NodeService.open(host, on: node.links.system)
        var failure: (any Error)?
        do { try await nodes.running(body) } catch { failure = error }
        try await registry.shutdown()
        withExtendedLifetime(desk) {}
        if let failure { throw failure }
    }

    /// The owner uploads the layer and writes the log. The node caches a step that a secret of the owner has touched.
    func fill(for owner: Identity) async throws -> (partition: String, build: BuildSummary) {
        let subject = try owner.subject()
        var peer = PeerIdentity(name: subject.name, role: .client, classes: subject.classes)
        peer.scope = subject.scope?.id ?? ""
        peer.isJob = subject.job != nil
        let partition = peer.home(in: "ci")
        let build = BuildSummary(owner: subject.name, buildClass: "ci", nonce: "1")
        try await connect(owner) { connection in
            var head = HTTPRequest.peer(.put, PeerPath.blob(Self.layer.diffID))
            head.headerFields[.weftSize] = String(Self.tar.count)
            try #require(try await connection.send(head, Self.tar).status == .created)
            let layer = ShippedLayer(diffID: Self.layer.diffID, blob: Self.layer.diffID, byteCount: 0, holders: [])
            try #require(try await connection.desk.lacking(NeedsQuery(objects: [], layers: [layer])).layers.isEmpty)
            _ = try await connection.desk.records(
                .append(build, [RecordChunk(.log, at: 0, bytes: [7])], isPrimary: true))
        }
        var record = StepRecord(layer: Self.layer, on: .anything)
        record.statement = verdicts.statement(of: record, as: Self.step, for: partition.name)
        try host.runner.steps.save(record, as: Self.step, by: StepScope(partition))
        return (partition.name, build)
    }

    struct Connection {
        let links: PeerLinks
        let address: PeerAddress
        let desk: NodeService

        func send(_ head: HTTPRequest, _ bytes: [UInt8] = []) async throws -> (
            status: HTTPResponse.Status, text: String
        ) {
            let (answer, body) = try await links.stream(to: address).request(
                head, body: Body(bytes), pace: PeerTimeouts.bytes)
            return (answer.status, String(decoding: try await body.bytes(atMost: 1 << 20), as: UTF8.self))
        }
    }
}
