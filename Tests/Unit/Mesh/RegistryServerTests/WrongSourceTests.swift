// Peers and upstreams that send something else: noticed, named, and never passed on to the end.
import BlobStore
import Digests
import HTTPMessages
import HTTPTypes
import Images
import Synchronization
import TestSupport
import Testing

@testable import RegistryServer

@Suite(.tags(.io)) struct `What comes and is wrong` {
    let scratch: Scratch
    let elsewhere = Elsewhere()
    let registry: CalledRegistry

    init() throws {
        scratch = try Scratch()
        registry = scratch.registry(missing: elsewhere)
    }

    @Test func `is another manifest than was asked for`() async {
        let image = TestImage("app")
        elsewhere.change { $0.manifests["app/\(BlobDigest(of: [7]))"] = image.manifest.bytes }
        let reply = await registry(.get, "/v2/app/manifests/\(BlobDigest(of: [7]))")
        #expect(reply.status == 503)
        #expect(elsewhere.change { $0.wrong } == [Elsewhere.source])
        #expect(registry.service.counters.fetches[.upstream]?.failed == 1)
        elsewhere.change {
            $0.manifests["app/v1"] = image.manifest.bytes
            $0.contentType = .dockerManifest
        }
        #expect(await registry(.get, "/v2/app/manifests/v1").status == 502, "its type is another (CVE-2021-41190)")
    }

    @Test func `is sent to its end only when it was right`() async {
        let blob = pattern(5_000_000)
        var lie = blob
        lie[500_000] ^= 1
        let digest = BlobDigest(of: blob)
        elsewhere.change { state in
            state.blobs[digest] = blob
            state.lies[digest] = lie
        }
        let reply = await registry(.get, "/v2/app/blobs/\(digest)")
        #expect(reply.status == 200)
        #expect(reply.failure != nil)
        #expect(reply.bytes.count <= blob.count - (64 << 10))
        #expect(!scratch.store.blobs.contains(digest))
        #expect(elsewhere.change { $0.wrong } == [Elsewhere.source])
        // A part that is wrong as well as one that is not: nothing of the blob was proved.
        for range in ["bytes=400000-600000", "bytes=0-10"] {
            let part = await registry(.get, "/v2/app/blobs/\(digest)", [.range: range])
            #expect(part.status == 206)
            #expect(part.failure != nil)
        }
        elsewhere.change { $0.lies = [:] }
        #expect(await registry(.get, "/v2/app/blobs/\(digest)", [.range: "bytes=0-10"]).bytes == Array(blob[0...10]))
        #expect(await registry(.get, "/v2/app/blobs/\(digest)").bytes == blob)
    }

    private static let rotten = MissingSource.peer("rotten")

    /// Two have a blob: the first gives it with one byte wrong.
    private func spoil(_ blob: [UInt8], at place: Int) -> BlobDigest {
        var lie = blob
        lie[place] ^= 1
        let digest = BlobDigest(of: blob)
        elsewhere.change { state in
            state.sources = [Self.rotten, Elsewhere.source]
            state.liars = [Self.rotten]
            state.blobs[digest] = blob
            state.lies[digest] = lie
        }
        return digest
    }

    @Test func `comes from the next source within the same request`() async {
        let blob = pattern(3_000_000)
        let digest = spoil(blob, at: 10)
        let reply = await registry(.get, "/v2/app/blobs/\(digest)")
        #expect(reply.status == 200 && reply.failure == nil)
        #expect(reply.bytes == blob)
        #expect(elsewhere.change { $0.wrong } == [Self.rotten])
        #expect(registry.service.counters.fetches[.peer]?.failed == 1)
        #expect(registry.service.counters.fetches[.upstream]?.good == 1)
    }

    @Test func `is passed on to its end when what was passed on of it was right`() async {
        let blob = pattern(5_000_000)
        let digest = spoil(blob, at: blob.count - 5)
        let reply = await registry(.get, "/v2/app/blobs/\(digest)")
        #expect(reply.failure == nil && reply.bytes == blob)
    }

    @Test func `never comes to its end wrong, and the next request gets the blob`() async {
        let blob = pattern(5_000_000)
        let digest = spoil(blob, at: 10)
        let reply = await registry(.get, "/v2/app/blobs/\(digest)")
        // Whether wrong bytes were passed on by then is a matter of time: the request breaks off, or nothing was wrong with it.
        let isRight = reply.bytes == blob
        #expect(reply.failure == nil ? isRight : reply.bytes.count < blob.count)
        elsewhere.change { $0.sources = [Elsewhere.source, Self.rotten] }
        let second = await registry(.get, "/v2/app/blobs/\(digest)")
        #expect(second.failure == nil && second.bytes == blob)
    }

    @Test func `is no fault of who gave only the end of it`() async {
        let blob = pattern(3_000_000)
        let digest = spoil(blob, at: 10)
        // The first one breaks off, again and again; what it gave by then is wrong.
        elsewhere.change { $0.cuts = [1_000_000, 0, 0, 0] }
        let reply = await registry(.get, "/v2/app/blobs/\(digest)")
        #expect(reply.failure == nil && reply.bytes == blob)
        #expect(elsewhere.change { $0.wrong }.isEmpty)
    }

    @Test func `lies about its length`() async {
        let blob = pattern(200_000)
        let digest = BlobDigest(of: blob)
        for lie in [blob + [1], Array(blob.dropLast()), []] {
            elsewhere.change { state in
                state.blobs[digest] = blob
                state.lies[digest] = lie
            }
            let reply = await registry(.get, "/v2/app/blobs/\(digest)")
            #expect(reply.failure != nil, "\(lie.count)")
            #expect(!scratch.store.blobs.contains(digest))
        }
        let empty = BlobDigest(of: [3])
        elsewhere.change { $0.blobs[empty] = [] }
        #expect(await registry(.get, "/v2/app/blobs/\(empty)").status == 503)
    }

    @Test func `is held back at its end until all of it was verified`() async throws {
        let blob = pattern(5_000_000)
        var lie = blob
        lie[5] ^= 1
        elsewhere.change { state in
            state.blobs[BlobDigest(of: blob)] = blob
            state.isGated = true
        }
        let response = await registry.response(.get, "/v2/app/blobs/\(BlobDigest(of: blob))")
        guard case .stream(let length, let make) = response.body else {
            Issue.record("it was here")
            return
        }
        #expect(length == Int64(blob.count))
        let body = Body()
        async let made: Void = make(body)
        let gate = try await elsewhere.gate()
        gate.offer(lie)
        // The source has sent all, but not said that it is the end: nobody knows yet that it is wrong.
        let safe = blob.count - (64 << 10)
        var count = 0
        while count < safe, let piece = try await body.next() { count += piece.count }
        #expect(count == safe)
        gate.finish()
        do {
            try await made
            Issue.record("a wrong blob was taken for a right one")
        } catch {}
        #expect(elsewhere.change { $0.wrong } == [Elsewhere.source])
    }
}
