// A node closes the connections that it does not use, and keeps the others.
import HTTPMessages
import HTTPTypes
import MeshProtocol
import RPC
import Synchronization
import Tasks
import TestSupport
import Testing
import Transport

@testable import PeerConnections

@Suite struct `An idle timer` {
    /// The index of the first sample after which a new timer is idle.
    private func expiry(_ samples: [Int?], resetAt: Int? = nil) -> Int? {
        var timer = IdleTimer()
        return samples.indices.first { index in
            if index == resetAt { timer.reset() }
            return timer.isIdle(requests: samples[index])
        }
    }

    @Test func `expires after four unchanged samples`() { #expect(expiry([1, 1, 1, 1, 1]) == 4) }

    @Test func `restarts after a request or a reset`() {
        #expect(expiry([1, 1, 1, 2, 2, 2, 2, 2]) == 7)
        #expect(expiry([1, 1, 1, 1, 1, 1, 1], resetAt: 3) == 6)
    }

    @Test func `does not run while a request is open`() {
        #expect(expiry([1, nil, nil, nil, nil, nil, 1, 1, 1, 1, 1]) == 10)
    }
}

@Suite(.tags(.io)) struct `Closing idle connections` {
    private let nodes: TestNodes
    private let caller: TestNode
    private let unused: TestNode
    private let query = NeedsQuery(objects: [], layers: [])

    init() async throws {
        let nodes = try TestNodes()
        self.nodes = nodes
        caller = try await nodes.add("caller")
        unused = try await nodes.add("unused")
    }

    /// Runs `closeIdle` until it has closed a new link twice, so every older connection has had time to expire.
    private func closeIdle() async throws {
        let links = caller.links
        async let _: Void = links.closeIdle(after: .milliseconds(40))
        for _ in 0..<2 {
            _ = try await links.node(at: unused.address)
            try await waitUntil("the unused link is closed") { links.linkedAt(unused.address) == nil }
        }
    }

    @Test func `ends an unused link, which the next call dials again`() async throws {
        let peer = try await nodes.add("peer")
        let served = NodeService.open(ScriptedNode(), on: peer.links.system)
        defer { withExtendedLifetime(served) {} }
        try await nodes.running {
            for dials in 1...2 {
                _ = try await caller.links.node(at: peer.address).desk.lacking(query)
                try await closeIdle()
                try await waitUntil("the peer has no link") { peer.links.system.linkedNodes.isEmpty }
                #expect(peer.uplink.requests(of: PeerPath.calls) == dials)
            }
        }
    }

    @Test func `keeps a link with a running call`() async throws {
        let peer = try await nodes.add("peer")
        let started = Mutex(false)
        let released = OnceAnswer<Bool>()
        let script = ScriptedNode(lacks: { _ in
            started.withLock { $0 = true }
            _ = await released.value(ifCancelled: false)
            return Lacking(objects: [], layers: [])
        })
        let served = NodeService.open(script, on: peer.links.system)
        defer { withExtendedLifetime(served) {} }
        try await nodes.running {
            let desk = try await caller.links.node(at: peer.address).desk
            async let answer = desk.lacking(query)
            try await waitUntil("the call runs") { started.withLock { $0 } }
            try await closeIdle()
            #expect(caller.links.linkedAt(peer.address) != nil)
            released.give(true)
            _ = try await answer
        }
    }

    @Test func `keeps a byte stream until it ends, also without the link for calls`() async throws {
        let (peer, blob) = (try await nodes.add("peer"), TestBlob(parts: 1))
        try await nodes.running {
            _ = try await caller.links.node(at: peer.address)
            let connection = try await caller.links.stream(to: peer.address)
            var head = HTTPRequest.peer(.put, PeerPath.blob(blob.digest))
            head.headerFields[.weftSize] = String(blob.bytes.count)
            let (request, body) = (head, Body())
            async let answer = connection.request(request, body: body)
            try await waitUntil("the upload is open") { connection.traffic.openExchanges == 1 }
            try await closeIdle()
            #expect(caller.links.linkedAt(peer.address) == nil)
            let kept = try await caller.links.stream(to: peer.address)
            #expect(kept === connection)

            try await body.write(blob.bytes)
            body.finish()
            _ = try await answer.1.bytes(atMost: 4_096)
            #expect(try peer.has(blob))
            try await waitUntil("the upload has ended") { connection.traffic.openExchanges == 0 }
            try await closeIdle()
            let next = try await caller.links.stream(to: peer.address)
            #expect(next !== connection)
        }
    }
}
