// Tunnels through a node, and entry addresses, over real sockets.
import Digests
import HTTPMessages
import HTTPTypes
import Logging
import NodeState
import PKI
import RPC
import TLS
import Testing
import Transport

@testable import PeerConnections

@Suite struct `A relay` {
    private let nodes: TestNodes
    private let connector: NodeConnector

    init() throws {
        nodes = try TestNodes()
        connector = NodeConnector(
            context: try CurrentTLSContext(nodes.settings(.client, "caller")),
            denied: DeniedPeers(nodes.authority.certificate, memory: nil, logger: nodes.logger),
            incompatible: IncompatibleHosts(), limits: .peers,
            logger: nodes.logger)
    }

    private func node(with service: RelayService) async throws -> TestNode {
        try await nodes.add("relay") { request, _ in
            await service.answer(request, from: PeerIdentity(name: "caller", role: .client, classes: []))
        }
    }

    @Test func `carries a connection that the target authenticates, within its limit`() async throws {
        let blob = TestBlob(parts: 3)
        let target = try await nodes.add("target", [blob])
        let service = RelayService(own: target.address, tunnelsMax: 2) { $0 == target.address }
        let relay = try await connector.connect(to: node(with: service).address)
        let outside = await #expect(throws: RelayRefusal.self) {
            try await connector.connect(to: relay.address, through: relay)
        }
        #expect(outside?.status == .notFound)

        let tunnel = try await connector.connect(to: target.address, through: relay)
        let (_, body) = try await tunnel.connection.request(.peer(.get, PeerPath.blob(blob.digest)))
        #expect(BlobDigest(of: try await body.bytes(atMost: blob.bytes.count)) == blob.digest)
        #expect(tunnel.peer.name == "target" && service.byteCount > blob.bytes.count)

        let second = await #expect(throws: RelayRefusal.self) {
            try await connector.connect(to: target.address, through: relay)
        }
        #expect(second?.status == .tooManyRequests)
        relay.connection.close()
        _ = await tunnel.connection.ended()
        #expect(!tunnel.connection.isUsable)
    }

    @Test(arguments: [("localhost", true), ("voter.test", false)])
    func `stands only for an address in its certificate`(host: String, isBelieved: Bool) async throws {
        let claimed = PeerAddress(host: host, port: 1)
        let entry = try await node(with: RelayService(own: claimed) { _ in false }).address
        let found = try await connector.enter(at: entry)
        #expect(found.address == (isBelieved ? claimed : entry))
    }

    @Test(arguments: [(0, 0), (2, 2), (40, 32)])
    func `names other members to a client that enters`(members: Int, named: Int) async throws {
        let (makers, view) = (try Makers(), MeshView(own: "relay"))
        for number in 0..<members { view.note(try makers.row("n\(number)")) }
        let service = RelayService(own: PeerAddress(host: "localhost", port: 1), view: view) { _ in false }
        let entry = try await node(with: service).address
        let router = PeerRouter(connector, entries: [entry])
        _ = try await router.resolve(entry)
        #expect(router.announced == view.nearest[..<named].map(\.address))
    }
}
