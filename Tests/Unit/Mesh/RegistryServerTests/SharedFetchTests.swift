// Many callers, one fetch: who comes and who goes meanwhile.
import BlobStore
import Digests
import HTTPMessages
import HTTPTypes
import Images
import Synchronization
import TestSupport
import Testing

@testable import RegistryServer

@Suite(.tags(.io)) struct `A fetch for many` {
    let scratch: Scratch
    let elsewhere = Elsewhere()
    let registry: CalledRegistry

    init() throws {
        scratch = try Scratch()
        registry = scratch.registry(missing: elsewhere)
    }

    @Test func `is fetched once for all who ask, who read it as it comes`() async throws {
        let blob = pattern(5_000_000)
        let digest = BlobDigest(of: blob)
        elsewhere.change { state in
            state.blobs[digest] = blob
            state.isGated = true
        }
        let (registry, firstHalf) = (registry, Counter())
        try await withThrowingTaskGroup(of: [UInt8].self) { group in
            for _ in 0..<10 {
                group.addTask {
                    let response = await registry.response(.get, "/v2/app/blobs/\(digest)")
                    guard case .stream(_, let make) = response.body else { return [] }
                    let body = Body()
                    async let made: Void = {
                        try await make(body); body.finish()
                    }()
                    var bytes: [UInt8] = []
                    while let piece = try? await body.next() {
                        let before = bytes.count
                        bytes += piece
                        if before < 300_000, bytes.count >= 300_000 { firstHalf.add() }
                    }
                    _ = try? await made
                    return bytes
                }
            }
            let gate = try await elsewhere.gate()
            gate.offer(Array(blob[..<300_000]))
            // Nobody waits for the end to get the beginning.
            try await waitUntil("all have the first half") { firstHalf.value >= 10 }
            gate.offer(Array(blob[300_000...]))
            gate.finish()
            for try await bytes in group {
                let isSame = bytes == blob
                #expect(isSame)
            }
        }
        #expect(elsewhere.change { $0.opened } == [0])
        #expect(registry.service.blobs.parts.flights.count == 0)
    }

    @Test func `is fetched on by another when the first one goes away`() async throws {
        let blob = pattern(600_000)
        let digest = BlobDigest(of: blob)
        elsewhere.change { state in
            state.blobs[digest] = blob
            state.isGated = true
        }
        let registry = registry
        let first = Task { await registry(.get, "/v2/app/blobs/\(digest)") }
        let gate = try await elsewhere.gate()
        gate.offer(Array(blob[..<200_000]))
        let second = Task { await registry(.get, "/v2/app/blobs/\(digest)") }
        // The second one asked for the size, and so follows the first.
        try await waitUntil("both have asked") { elsewhere.change { $0.blobQuestions } >= 2 }
        first.cancel()
        _ = await first.value
        let next = try await elsewhere.gate(2)
        let offset = try #require(elsewhere.change { $0.opened.last })
        next.offer(Array(blob[Int(offset)...]))
        next.finish()
        let isSame = await second.value.bytes == blob
        #expect(isSame)
    }

    /// A build that uses the node's store asks the node's registry for what it has begun to fetch.
    @Test(.timeLimit(.minutes(1))) func `does not wait for one who waits for it`() async throws {
        let blob = pattern(600_000)
        let digest = BlobDigest(of: blob)
        elsewhere.change { $0.blobs[digest] = blob }
        let asker = try Store(root: scratch.store.root)
        let begun = try #require(try asker.blobs.partial(digest, size: 600_000))
        let reply = await registry(.get, "/v2/app/blobs/\(digest)")
        #expect(reply.status == 200)
        let isSame = reply.bytes == blob
        #expect(isSame)
        try begun.append(reply.bytes)
        try begun.finish()
        try asker.close()
    }

    @Test func `is asked for once when many ask for its size or its tag`() async {
        let image = TestImage("app")
        elsewhere.add(image, to: "app", tag: "v1")
        await withTaskGroup(of: [UInt8].self) { group in
            for _ in 0..<10 {
                group.addTask { await registry(.get, "/v2/app/manifests/\(image.manifest.digest)").bytes }
            }
            for await bytes in group { #expect(bytes == image.manifest.bytes) }
        }
        #expect(elsewhere.change { $0.manifestQuestions } == 1)
    }
}

final class Counter: Sendable {
    private let count = Mutex(0)
    var value: Int { count.withLock { $0 } }
    func add() { count.withLock { $0 += 1 } }
}
