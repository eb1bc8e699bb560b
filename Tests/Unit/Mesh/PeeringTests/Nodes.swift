// Several nodes in one process: stores, listeners over loopback, and links between them; what each sends is counted.
import BlobStore
import Digests
import Foundation
import Gossip
import HTTPMessages
import HTTPTypes
import Images
import Linux
import Logging
import MeshProtocol
import NodeState
import PKI
import RPC
import Reports
import Stages
import Synchronization
import SystemPackage
import TLS
import Testing
import Transport

@testable import BlobExchange
@testable import PeerConnections

/// Whom everybody believes to have everything; what a fetch finds out is written down, and changes nothing.
final class SameBeliefs: ContentLocator {
    struct Finding: Hashable {
        let name: HeldDigest
        let node: String
        let wasThere: Bool
    }

    let names: [String]
    private let found = Mutex<[Finding]>([])

    init(names: [String]) { self.names = names }

    var findings: [Finding] { found.withLock { $0 } }

    func holders(of name: HeldDigest) async -> [String] { names }

    func note(_ name: HeldDigest, wasAt node: String, _ wasThere: Bool) {
        found.withLock { $0.append(Finding(name: name, node: node, wasThere: wasThere)) }
    }
}

/// A registry that nobody asks.
struct NoRegistry: HTTPService {
    func answer(_ request: ServedRequest) async -> ServedResponse { ServedResponse(HTTPResponse(status: .notFound)) }
}

/// Passes on what a node answers, unless a test answers itself; counts bytes of blobs, and sends them one after the other.
final class Uplink: HTTPService {
    /// Nil: the node's own answer.
    typealias Instead = @Sendable (ServedRequest, ServedResponse) async -> ServedResponse?

    private struct State {
        var blobBytes: Int64 = 0
        var requests: [String: Int] = [:]
        var isFree = ContinuousClock.now
    }

    private let node: PeerService
    private let partTime: Duration
    private let instead: Instead
    private let state = Mutex(State())

    init(_ node: PeerService, partTime: Duration, _ instead: @escaping Instead) {
        self.node = node
        self.partTime = partTime
        self.instead = instead
    }

    /// Of blobs.
    var sentBytes: Int64 { state.withLock { $0.blobBytes } }

    func requests(of path: String) -> Int { state.withLock { $0.requests[path] ?? 0 } }

    func answer(_ request: ServedRequest) async -> ServedResponse {
        let path = String(request.path)
        state.withLock { $0.requests[path, default: 0] += 1 }
        var answer = await node.answer(request)
        if let other = await instead(request, answer) { answer = other }
        guard case .file(let part) = answer.body else { return answer }
        return ServedResponse(
            answer.head, body: .stream(length: part.count) { try await self.send(part, into: $0) })
    }

    /// Piece by piece, so that all who are sent something share the link.
    private func send(_ part: FilePart, into body: Body) async throws {
        let file = FileDescriptor(rawValue: part.descriptor)
        var offset = part.offset
        while offset < part.offset + part.count {
            let count = min(Self.pieceBytes, Int(part.offset + part.count - offset))
            let turn = state.withLock { state in
                state.isFree = max(state.isFree, .now).advanced(by: partTime * count / Int(BlobParts.byteCount))
                state.blobBytes += Int64(count)
                return state.isFree
            }
            try await Task.sleep(until: turn, clock: .continuous)
            let piece = try unsafe [UInt8](unsafeUninitializedCapacity: count) { buffer, read in
                read = try unsafe file.read(fromAbsoluteOffset: offset, into: UnsafeMutableRawBufferPointer(buffer))
            }
            try await body.write(piece)
            offset += Int64(count)
        }
    }

    private static let pieceBytes = 256 << 10
}

final class TestNode: Sendable {
    let name: String
    let store: Store
    let links: PeerLinks
    let denied: DeniedPeers
    let distrust: PeerPenalties
    let beliefs: SameBeliefs
    let layers: PeerLayers
    let access: ScopeAccess
    let uplink: Uplink
    let listener: Listener

    fileprivate init(
        _ name: String, _ nodes: TestNodes, holders: [String], partTime: Duration, atOnce: Int,
        _ instead: @escaping Uplink.Instead
    ) async throws {
        self.name = name
        store = try Store(root: nodes.folder.appending(name)) { _ in }
        let threads = BlockingThreads(count: 4)
        let system = MeshSystem(
            name: name, clock: MeshClock(ContinuousClock()))
        let client = try CurrentTLSContext(nodes.settings(.client, name))
        denied = DeniedPeers(nodes.authority.certificate, memory: nil, logger: nodes.logger)
        distrust = PeerPenalties(logger: nodes.logger)
        links = PeerLinks(
            system: system, context: client, denied: denied, limits: nodes.limits, absenceMax: nodes.absenceMax,
            logger: nodes.logger)
        beliefs = SameBeliefs(names: holders)
        layers = PeerLayers(
            store: store, links: links, threads: threads,
            nodes: { [weak nodes] in nodes?.holders.filter { $0.name != name } ?? [] },
            beliefs: beliefs, distrust: distrust, atOnce: atOnce, logger: nodes.logger)
        let refusals = Refusals(at: name, logger: nodes.logger)
        access = ScopeAccess(
            in: store, links: links, threads: threads, nodes: { [] }, scope: { StepScope(CachePartition(name: $0)) })
        var service = PeerService(
            system: system, blobs: BlobService(store: store, threads: threads, arriving: layers.arriving),
            access: access,
            registry: nodes.registry, denied: denied, refusals: refusals, logger: nodes.logger)
        service.incompatible = links.incompatible
        uplink = Uplink(service, partTime: partTime, instead)
        listener = try await Listener.bind(
            address: "127.0.0.1", port: 0, tls: try CurrentTLSContext(nodes.settings(.server, name)),
            service: VersionGate(before: uplink, of: name, noting: links.incompatible, refusals),
            limits: .peers, refusals: refusals, logger: nodes.logger)
        denied.hear { [denied, listener] in listener.close { denied.refusal(of: $0) != nil } }
    }

    var address: PeerAddress { PeerAddress(host: "127.0.0.1", port: listener.port) }
    /// The same node by another address.
    var otherAddress: PeerAddress { PeerAddress(host: "localhost", port: listener.port) }

    /// Whether it was found.
    func fetch(_ blob: TestBlob, _ report: @escaping @Sendable (BuildEvent) -> Void = { _ in }) async throws -> Bool {
        let descriptor = Descriptor(mediaType: .ociLayerTar, digest: blob.digest, size: Int64(blob.bytes.count))
        return try await layers.bring(blob: descriptor, of: blob.digest, report: report)
    }

    func has(_ blob: TestBlob) throws -> Bool {
        // A debug build takes seconds to compare arrays of this size, and keeps a thread from tests that have deadlines.
        try Data(store.blobs.read(blob.digest, atMost: blob.bytes.count)) == Data(blob.bytes)
    }
}

struct TestBlob: Sendable {
    let bytes: [UInt8]
    let digest: BlobDigest

    /// So many parts, the last of a few bytes; all differ.
    init(parts: Int) {
        bytes = (0..<parts).flatMap { part in
            [UInt8](repeating: UInt8(part + 1), count: part == parts - 1 ? 1_234 : Int(BlobParts.byteCount))
        }
        digest = BlobDigest(of: bytes)
    }

    var size: Int64 { Int64(bytes.count) }
    func part(_ number: Int) -> [UInt8] {
        Array(bytes.dropFirst(number * Int(BlobParts.byteCount)).prefix(Int(BlobParts.byteCount)))
    }
}

/// All nodes of a test.
final class TestNodes: Sendable {
    let folder: FilePath
    let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
    let authority: MeshAuthority
    fileprivate let limits: LinkLimits
    fileprivate let absenceMax: Duration
    fileprivate let registry: any HTTPService
    private let nodes = Mutex<[TestNode]>([])

    /// - Parameters:
    ///   - limits: of the links that nodes make.
    ///   - absenceMax: how long they look for each other as clients do.
    ///   - registry: what all of them answer under `/v2/`.
    init(
        limits: LinkLimits = .peers, absenceMax: Duration = .zero, registry: any HTTPService = NoRegistry()
    ) throws {
        self.limits = limits
        self.absenceMax = absenceMax
        self.registry = registry
        folder = FilePath(FileManager.default.temporaryDirectory.path + "/weft-nodes-\(UUID().uuidString)")
        try FileManager.default.createDirectory(atPath: folder.string, withIntermediateDirectories: false)
        authority = try MeshAuthority.create(name: "test", now: Int64(Date().timeIntervalSince1970))
    }

    deinit { try? FileManager.default.removeItem(atPath: folder.string) }

    var holders: [PeerLayers.Holder] {
        nodes.withLock { nodes in
            nodes.map { .init(name: $0.name, address: $0.address) }
        }
    }

    func settings(_ side: TLSSettings.Side, _ name: String) throws -> TLSSettings {
        let subject = try CertificateSubject(
            name: name, role: .node, classes: [], addresses: [HostAddress("127.0.0.1"), HostAddress("localhost")])
        return try settings(side, subject)
    }

    func settings(_ side: TLSSettings.Side, _ subject: CertificateSubject) throws -> TLSSettings {
        let key = NodeKey()
        let issued = try authority.issue(
            subject, to: key.publicKey, seconds: MeshAuthority.day, now: Int64(Date().timeIntervalSince1970))
        let identity = TLSSettings.Identity(certificates: Array(issued.pem.utf8), key: Array(try key.pem().utf8))
        return .peers(side, identity: identity, authorities: Array(authority.certificate.pem.utf8))
    }

    /// A node that has blobs.
    /// - Parameters:
    ///   - holders: who it believes to have everything.
    ///   - partTime: what it takes to send a part.
    ///   - atOnce: layers that it fetches side by side.
    func add(
        _ name: String, _ blobs: [TestBlob] = [], holders: [String] = ["maker"], partTime: Duration = .zero,
        atOnce: Int = .max, _ instead: @escaping Uplink.Instead = { _, _ in nil }
    ) async throws -> TestNode {
        let node = try await TestNode(
            name, self, holders: holders, partTime: partTime, atOnce: atOnce, instead)
        for blob in blobs { try node.store.blobs.write { try $0.append(blob.bytes) } }
        nodes.withLock { $0.append(node) }
        return node
    }

    /// A deny list that the mesh's authority signed.
    func denying(_ lines: String, now: Int64 = 1) throws -> String {
        try SignedDenyList(signing: lines, by: authority, now: now).text
    }

    /// Runs the listeners and links of all that were added.
    func running(_ body: () async throws -> Void) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            for node in nodes.withLock({ $0 }) {
                group.addTask { await node.listener.run() }
                group.addTask { await node.links.run() }
            }
            try await body()
            group.cancelAll()
        }
    }
}
