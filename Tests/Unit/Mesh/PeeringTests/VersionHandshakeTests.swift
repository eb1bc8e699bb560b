// Hosts of another protocol are refused in both directions, and remembered for a while.
import Foundation
import HTTPMessages
import HTTPTypes
import NodeState
import RPC
import RemoteExecution
import Synchronization
import TLS
import TestSupport
import Testing
import Transport

@testable import PeerConnections

/// Answers every request, and states `header` as its version.
private struct OtherRelease: HTTPService {
    let header: String?

    func answer(_ request: ServedRequest) async -> ServedResponse {
        var response = ServedResponse.text(.ok, "")
        response.head.headerFields[versionField] = header
        return response
    }
}

private let versionField = HTTPField.Name("weft-version") ?? .server
private let unstated = "weft 0.4.0 or older (mesh protocol 12 or older)"
private let others: [(String?, String)] = [
    (nil, unstated), ("9999 7.0.0", "weft 7.0.0 (mesh protocol 9999)"), ("12 0.4.9", "weft 0.4.9 (mesh protocol 12)"),
    ("9999 7.0.0 more", unstated), ("x 7.0.0", unstated), ("9999 " + String(repeating: "7", count: 33), unstated),
]

@Suite(.tags(.io)) struct `The version handshake` {
    private let nodes: TestNodes

    init() throws { nodes = try TestNodes() }

    @Test(arguments: others) func `refuses a caller on every route`(header: String?, text: String) async throws {
        let (a, b) = (try await nodes.add("a"), try await nodes.add("b"))
        try await nodes.running {
            let connection = try await b.links.stream(to: a.address)
            for path in [PeerPath.calls, PeerPath.denied, PeerPath.files, PeerPath.registry, "/weft/login", "/other"] {
                var request = HTTPRequest.peer(.post, path)
                request.headerFields[versionField] = header
                let (head, body) = try await connection.exchange(request)
                #expect(head.status == .forbidden && head.headerFields[versionField] == MeshVersion.current.header)
                #expect(
                    await PeerLinks.text(of: body, head)
                        == "weft versions differ: node a has \(MeshVersion.current), and node b has \(text). "
                        + "Install the same version on all hosts of the mesh")
            }
            #expect(a.links.incompatible.all.map(\.description) == ["node b has \(text)"])
            let afterUpgrade = try await IncompatibleHosts.known(to: a.address, over: b.links, within: .seconds(60))
            #expect(afterUpgrade == [])
        }
    }

    @Test(arguments: others) func `refuses a node, whatever it answers`(header: String?, text: String) async throws {
        let a = try await nodes.add("a")
        let listener = try await Listener.bind(
            address: "127.0.0.1", port: 0, tls: try CurrentTLSContext(nodes.settings(.server, "other")),
            service: OtherRelease(header: header), limits: .peers, logger: nodes.logger)
        async let _: Void = listener.run()
        try await nodes.running {
            let error = await #expect(throws: TransientNodeError.self) {
                _ = try await a.links.node(at: PeerAddress(host: "127.0.0.1", port: listener.port))
            }
            #expect(error?.rejection == .incompatible(a.links.incompatible.all))
            #expect(
                error?.description.contains("this host has \(MeshVersion.current), and node other has \(text)") == true)
        }
    }

    @Test func `accepts another release with the same protocol`() {
        #expect(MeshVersion(header: "\(MeshVersion.current.protocolNumber) 7.0.0").isCompatible)
    }

    @Test func `forgets a node sooner than a host, and names only nodes to a job`() throws {
        let time = Mutex(ContinuousClock.now)
        let hosts = IncompatibleHosts { time.withLock { $0 } }
        let certificate = try Makers().signer("b").certificate
        hosts.note(MeshVersion(header: nil), certificate: certificate)
        hosts.note(MeshVersion(header: nil), certificate: nil, address: "10.0.0.1")
        var caller = PeerIdentity(name: "c", role: .client, classes: [])
        func shown() throws -> [String] {
            guard case .bytes(let bytes) = hosts.answer(caller).body else { return ["no list"] }
            return try JSONDecoder().decode([IncompatibleHost].self, from: Data(bytes)).map(\.name)
        }
        #expect(try shown() == ["b", "10.0.0.1"])
        caller.isJob = true
        #expect(try shown() == ["b"])
        time.withLock { $0 += .seconds(121) }
        #expect(hosts.all.map(\.name) == ["10.0.0.1"])
        time.withLock { $0 += .seconds(3_600) }
        #expect(hosts.all == [])
    }

    @Test func `keeps a node in a list that callers without a certificate fill`() throws {
        let hosts = IncompatibleHosts()
        hosts.note(MeshVersion(header: nil), certificate: try Makers().signer("b").certificate)
        for number in 0..<1_000 { hosts.note(MeshVersion(header: nil), certificate: nil, address: "\(number)") }
        #expect(hosts.all.count == IncompatibleHosts.hostsMax && hosts.all.first?.name == "b")
    }
}
