// How many layers a node fetches side by side.
import BlobStore
import HTTPMessages
import Synchronization
import Testing

/// Lets everybody stay for a while, and counts.
private final class Crowd: Sendable {
    private let counts = Mutex((now: 0, most: 0))

    var most: Int { counts.withLock { $0.most } }

    func pass() async {
        counts.withLock { counts in
            counts.now += 1
            counts.most = max(counts.most, counts.now)
        }
        try? await Task.sleep(for: .milliseconds(200))
        counts.withLock { $0.now -= 1 }
    }
}

@Suite struct `Layers from other nodes` {
    /// `capacity.transfers` of a node's config.
    @Test(arguments: [1, 2]) func `come no more at once than the config says`(atOnce: Int) async throws {
        let nodes = try TestNodes()
        let (crowd, blobs) = (Crowd(), (1...3).map { TestBlob(parts: $0) })
        _ = try await nodes.add("maker", blobs) { _, answer in
            if case .file = answer.body { await crowd.pass() }
            return nil
        }
        let fetcher = try await nodes.add("a", atOnce: atOnce)
        try await nodes.running {
            let found = try await withThrowingTaskGroup(of: Bool.self) { group in
                for blob in blobs { group.addTask { try await fetcher.fetch(blob) } }
                return try await group.reduce(into: 0) { $0 += $1 ? 1 : 0 }
            }
            #expect(found == blobs.count)
        }
        #expect((1...atOnce).contains(crowd.most))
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
            async let first = fetcher.fetch(taken)
            // Long enough to take the only turn.
            try await Task.sleep(for: .milliseconds(200))
            async let second = fetcher.fetch(free)
            while !blobs.contains(free.digest) {
                try other.append([taken.bytes[Int(other.offset)]])
                try await Task.sleep(for: .milliseconds(100))
            }
            try other.append(Array(taken.bytes[Int(other.offset)...]))
            try other.finish()
            let found = try await [first, second]
            #expect(found == [true, true])
        }
    }
}
