// Tries every route of a node's peers listener with every kind of identity (Scopes.md).
import Digests
import HTTPTypes
import Images
import RPC
import Stages
import TestSupport
import Testing

@testable import BlobExchange
@testable import MeshProtocol
@testable import PeerConnections
@testable import RemoteExecution

private struct Attempt {
    let node: GuardedNode
    let connection: GuardedNode.Connection
    let identity: Identity
    /// The owner's.
    let partition: String
    let build: BuildSummary

    var desk: NodeService { connection.desk }
    var ownClass: String { identity == .otherClass ? "other" : "ci" }

    func status(_ method: HTTPRequest.Method, _ path: String) async throws -> HTTPResponse.Status {
        try await connection.send(.peer(method, path)).status
    }
}

private enum Row: Sendable {
    /// Says whether the identity got through to the owner's data.
    typealias Try = @Sendable (Attempt) async throws -> Bool

    /// The route answers with no layer, file, cached step or log.
    case noContent
    case layers(Try)
    case logs(Try)
    /// The route gives any content, so only those who act for others may use it.
    case anyContent(Try)
    case nodes(Try)

    func expected(of owner: Identity) -> (Set<Identity>, Try)? {
        switch self {
        case .noContent: nil
        case .layers(let run): ([owner, .server, .node, .nodeHost], run)
        case .logs(let run): ([owner, .administrator], run)
        case .anyContent(let run): ([.server, .node, .nodeHost], run)
        case .nodes(let run): ([.node, .nodeHost], run)
        }
    }
}

private let digest = GuardedNode.layer.diffID

/// The compiler refuses a route without a row.
private func row(of route: PeerRoute) -> Row {
    switch route {
    case .calls, .denied, .incompatible, .policy, .relay, .uploadLock, .putFiles, .putBlob: .noContent
    case .getBlob: .layers { try await $0.status(.get, PeerPath.blob(digest)) == .ok }
    case .parts: .layers { try await $0.status(.get, PeerPath.parts + digest.description) == .ok }
    case .partDigests: .layers { try await $0.status(.get, PeerPath.partDigests + digest.description) == .ok }
    case .upload:
        .layers {
            let request = UploadRequest(
                buildClass: $0.ownClass, repository: try RepositoryName("example.test/app"), diffID: digest,
                blob: digest)
            return try await !$0.connection.send(request.head(PeerPath.uploads)).text.contains(digest.hex)
        }
    case .getFiles:
        .anyContent {
            try await $0.connection.send(.peer(.post, PeerPath.wantedFiles), Array(digest.description.utf8)).status
                == .ok
        }
    case .caches: .nodes { try await $0.status(.post, PeerPath.caches) != .forbidden }
    case .refreshes: .nodes { try await $0.status(.post, PeerPath.refreshes) != .forbidden }
    case .registry: .nodes { try await $0.status(.get, PeerPath.registry + "app/blobs/\(digest)") != .forbidden }
    }
}

private let lacksLayers = "it lacks layers of the image"

private let calls: [String: Row] = Dictionary(
    uniqueKeysWithValues: [
        "card", "report", "members", "gossip", "availability", "recall", "offerSlot", "claim", "refreshClaims",
        "releaseClaims", "certificate", "ledger", "durations", "fingerprints", "usage", "probe", "takeOver", "drain",
        "resume",
    ].map { ($0, Row.noContent) } + [
        (
            "remembered",
            .layers { attempt in
                var answers: [CachedSteps] = []
                for name in [attempt.partition, attempt.ownClass] {
                    answers.append(
                        try await attempt.desk.remembered(StepQuery(steps: [GuardedNode.step], partition: name)))
                }
                return answers.contains { !$0.steps.isEmpty }
            }
        ),
        ("lacking", .layers { try await $0.desk.lacking(NeedsQuery(objects: [digest], layers: [])).objects.isEmpty }),
        ("layerBlobs", .layers { try await !$0.desk.layerBlobs(LayerQuery(diffIDs: [digest])).blobs.isEmpty }),
        (
            "importChecksum",
            .layers {
                let selection = ImportSelection(add: "/", includes: [], excludes: [])
                let query = ImportQuery(build: "b", partition: $0.ownClass, layers: [digest], selection: selection)
                return try await $0.desk.importChecksum(query) != .unavailable(reason: lacksLayers)
            }
        ),
        (
            "patchConflict",
            .layers {
                let check = PatchCheck(before: 0, after: 1, owner: "", group: "", conflicts: [])
                let query = PatchQuery(build: "b", partition: $0.ownClass, layers: [digest], check: check)
                return try await $0.desk.patchConflict(query) != .unavailable(reason: lacksLayers)
            }
        ),
        (
            "perform",
            .layers {
                // A draining node checks the inputs, and then runs nothing.
                $0.node.host.drainState.drain("test")
                let request = ShippedRequest(
                    build: "b", order: ScriptedMesh.order(0, on: [GuardedNode.layer]), contexts: [], layers: [],
                    secrets: [], watcher: "w", partition: $0.ownClass)
                guard case .refused(let reason) = try await $0.desk.perform(request).outcomes[0] else { return false }
                return reason.contains("draining")
            }
        ),
        (
            "records",
            .logs {
                // A node is refused outright.
                guard let listed = try? await $0.desk.records(.list(BuildFilter(limit: 9))).builds else { return false }
                let read = try await $0.desk.records(.read(id: $0.build.id, from: RecordChunk(.log, at: 0))).chunks
                #expect(listed.isEmpty == read.isEmpty)
                return read.first?.bytes == [7]
            }
        ),
    ])

private let rows = calls.merging(PeerRoute.allCases.map { ("HTTP \($0)", row(of: $0)) }) { $1 }

@Suite(.tags(.io)) struct `The routes of a node` {
    @Test func `each have a row`() {
        #expect(
            Set(NodeService.targets.map { String($0.name.dropFirst("node.".count).dropLast(2)) }) == Set(calls.keys))
    }

    @Test(
        arguments: rows.filter { $0.value.expected(of: .client) != nil }.keys.sorted(),
        [Identity.client, .protected, .review, .jobWithoutScope])
    func `give an owner's data only to those who may have it`(_ route: String, _ owner: Identity) async throws {
        let (expected, run) = try #require(rows[route]?.expected(of: owner))
        let node = try await GuardedNode()
        try await node.run {
            let (partition, build) = try await node.fill(for: owner)
            var admitted: Set<Identity> = []
            for identity in Identity.allCases {
                let isAdmitted = try await node.connect(identity) {
                    try await run(
                        Attempt(node: node, connection: $0, identity: identity, partition: partition, build: build))
                }
                if isAdmitted { admitted.insert(identity) }
            }
            #expect(admitted == expected)
        }
    }
}
