// Peers that trickle, and peers whose disks rotted: others have the same, and are asked.
import BlobStore
import Digests
import HTTPMessages
import HTTPTypes
import NodeState
import RegistryServer
import Synchronization
import TestSupport
import Testing
import Transport

@testable import BlobExchange

/// Answers for one blob as a registry of the distribution-spec does.
private struct BlobRegistry: HTTPService {
    let blob: TestBlob

    func answer(_ request: ServedRequest) async -> ServedResponse {
        guard request.path.hasSuffix(blob.digest.description) else {
            return ServedResponse(HTTPResponse(status: .notFound))
        }
        guard request.head.method != .head else {
            return ServedResponse(HTTPResponse(status: .ok, headerFields: [.contentLength: "\(blob.bytes.count)"]))
        }
        return ServedResponse(HTTPResponse(status: .ok), body: .bytes(blob.bytes))
    }
}

@Suite(.tags(.io)) struct `A peer that is no good` {
    /// Of less than is fetched in parts.
    private static let blob = TestBlob(parts: 2)

    private static var limits: LinkLimits {
        var limits = LinkLimits.peers
        limits.bodyRateWindow = .seconds(1)
        return limits
    }

    /// The beginning of a blob, and then nothing for a long time.
    private static func trickle(_ request: ServedRequest, _ answer: ServedResponse) -> ServedResponse? {
        guard request.head.method == .get, request.path.hasSuffix(blob.digest.description), answer.head.status == .ok
        else {
            return nil
        }
        return ServedResponse(
            answer.head,
            body: .stream(length: nil) { body in
                try await body.write(Array(blob.bytes.prefix(1_000_000)))
                try await Task.sleep(for: .seconds(600))
            })
    }

    @Test func `is left when it trickles, and another gives the rest`() async throws {
        let nodes = try TestNodes(limits: Self.limits)
        _ = try await nodes.add("slow", [Self.blob]) { Self.trickle($0, $1) }
        let quick = try await nodes.add("quick", [Self.blob])
        let fetcher = try await nodes.add("a", holders: ["slow", "quick"])
        try await nodes.running {
            let isFound = try await fetcher.fetch(Self.blob)
            #expect(isFound)
        }
        let has = try fetcher.has(Self.blob)
        #expect(has)
        #expect(quick.uplink.sentBytes == Self.blob.size - 1_000_000, "what came is kept")
        #expect(fetcher.distrust.peers == ["slow"] && fetcher.distrust.counts[.slow] == 1)
    }

    private func registries(_ node: TestNode, _ nodes: TestNodes) -> PeerRegistries {
        PeerRegistries(node.links, beliefs: SameBeliefs(names: []), distrust: node.distrust) {
            nodes.holders.filter { $0.name != node.name }
        }
    }

    @Test func `is asked last by the registry, too`() async throws {
        let nodes = try TestNodes(limits: Self.limits, registry: BlobRegistry(blob: Self.blob))
        _ = try await nodes.add("b") { Self.trickle($0, $1) }
        _ = try await nodes.add("c")
        let node = try await nodes.add("a")
        let repo = try #require(RepoName("app"))
        try await nodes.running {
            let registries = registries(node, nodes)
            let found = try #require(try await registries.blob(Self.blob.digest, of: repo, but: []))
            #expect(found.source == .peer("b") && found.size == Self.blob.size)
            await #expect(throws: SlowSource.self) { try await found.fetch(0) { _ in } }
            #expect(try await registries.blob(Self.blob.digest, of: repo, but: [])?.source == .peer("c"))
            #expect(try await registries.blob(Self.blob.digest, of: repo, but: [.peer("c")])?.source == .peer("b"))
            await registries.gaveWrongBytes(Self.blob.digest, source: .peer("c"))
            #expect(node.distrust.peers == ["b", "c"], "layers and the registry have one memory")
        }
    }

    @Test func `is forgiven after a time`() {
        let time = Mutex(ContinuousClock.now)
        let distrust = PeerPenalties(logger: quiet) { time.withLock { $0 } }
        distrust.note(.wrongBytes, of: "b", "")
        time.withLock { $0 += PeerPenalties.time / 2 }
        distrust.note(.slow, of: "c", "")
        #expect(distrust.peers == ["b", "c"])
        time.withLock { $0 += PeerPenalties.time / 2 }
        #expect(distrust.peers == ["c"])
        #expect(distrust.counts == [.wrongBytes: 1, .slow: 1])
    }
}
