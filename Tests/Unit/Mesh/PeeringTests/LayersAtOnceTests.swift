// How many layers a node fetches side by side.
import BlobStore
import HTTPMessages
import NodeState
import Synchronization
import TestSupport
import Testing

@testable import BlobExchange

/// Counts transfers, and holds them until it is opened.
private final class Gate: Sendable {
    private let state = Mutex((arrived: 0, isOpen: false))

    var arrived: Int { state.withLock { $0.arrived } }

    func open() { state.withLock { $0.isOpen = true } }

    func pass() async {
        state.withLock { $0.arrived += 1 }
        try? await waitUntil("the gate is open") { state.withLock { $0.isOpen } }
    }
}

@Suite(.tags(.io)) struct `Layers from other nodes` {
    /// `capacity.transfers` of a node's config.
    @Test(arguments: [1, 2]) func `come no more at once than the config says`(atOnce: Int) async throws {
        let nodes = try TestNodes()
        let (gate, blobs) = (Gate(), (1...3).map { TestBlob(parts: $0) })
        _ = try await nodes.add("maker", blobs) { _, answer in
            if case .file = answer.body { await gate.pass() }
            return nil
        }
        let fetcher = try await nodes.add("a", atOnce: atOnce)
        try await nodes.running {
            let found = try await withThrowingTaskGroup(of: Bool.self) { group in
                for blob in blobs { group.addTask { try await fetcher.fetch(blob) } }
                try await waitUntil("each fetch is at the gate or queued") {
                    gate.arrived + fetcher.layers.blobs.turns.counts.waiting == blobs.count
                }
                #expect(gate.arrived == atOnce)
                gate.open()
                return try await group.reduce(into: 0) { $0 += $1 ? 1 : 0 }
            }
            #expect(found == blobs.count)
        }
    }

    /// A build on the node's host may share its store.
    @Test(.timeLimit(.minutes(1))) func `come while one is awaited that another process fetches`() async throws {
        let nodes = try TestNodes()
        let (taken, free) = (TestBlob(parts: 1), TestBlob(parts: 2))
        _ = try await nodes.add("maker", [taken, free])
        let fetcher = try await nodes.add("a", atOnce: 1)
        try await nodes.running {
            let blobs = fetcher.store.blobs
            let other = try #require(try blobs.partial(taken.digest, size: taken.size))
            // Both queue behind the test, so that `taken` gets the only turn first.
            let turns = fetcher.layers.blobs.turns
            let queued = try await turns.run("") {
                var fetches: [Task<Bool, any Error>] = []
                for blob in [taken, free] {
                    fetches.append(Task { try await fetcher.fetch(blob) })
                    try await waitUntil("the fetch is queued") { turns.counts.waiting == fetches.count }
                }
                return fetches
            }
            let fetches = try #require(queued)
            try await waitUntil("the free blob is here", timeout: .seconds(30), interval: .milliseconds(50)) {
                // A download that does not grow would be taken over.
                try other.append([taken.bytes[Int(other.offset)]])
                return blobs.contains(free.digest)
            }
            try other.append(Array(taken.bytes[Int(other.offset)...]))
            try other.finish()
            let found = try await [fetches[0].value, fetches[1].value]
            #expect(found == [true, true])
        }
    }
}
