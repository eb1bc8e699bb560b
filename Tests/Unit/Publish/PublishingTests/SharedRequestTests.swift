// Requests that concurrent publications share: tag listings, and the checks for layers.
import Digests
import Images
import MeshSimulation
import Synchronization
import Testing

@testable import Publishing

private struct Failure: Error {}

@Suite struct `A shared read` {
    /// A read takes 10 s and gives the second at which it began. Each caller starts at its second.
    private static func answers(
        to calls: [Int], failing: Bool = false, cancellingSecondAt cancellation: Int? = nil
    ) throws -> [String] {
        try Simulation.run(seed: 1) { clock in
            let (shared, start) = (SharedRead<Int64>(), clock.now)
            struct Failed: Error { let second: Int64 }
            @Sendable func call(at second: Int) async -> String {
                do {
                    try await clock.sleep(for: .seconds(second))
                    let begun = try await shared.value {
                        let begun = start.duration(to: clock.now).components.seconds
                        try await clock.sleep(for: .seconds(10))
                        if failing { throw Failed(second: begun) }
                        return begun
                    }
                    return "\(begun)"
                } catch { return (error as? Failed).map { "failed \($0.second)" } ?? "cancelled" }
            }
            return await withTaskGroup(of: (Int, String).self) { group in
                for (number, second) in calls.enumerated() {
                    group.addTask {
                        guard number == 1, let cancellation else { return (number, await call(at: second)) }
                        async let _ = call(at: second)
                        try? await clock.sleep(for: .seconds(cancellation))
                        return (number, "left")
                    }
                }
                return await group.reduce(into: []) { $0.append($1) }.sorted { $0.0 < $1.0 }.map(\.1)
            }
        }
    }

    @Test func `gives each caller the first read that began after its call`() throws {
        #expect(try Self.answers(to: [0, 1, 5, 9, 11, 19, 40]) == ["0", "10", "10", "10", "20", "20", "40"])
    }

    @Test func `fails once for all who wait`() throws {
        #expect(
            try Self.answers(to: [0, 1, 2, 30], failing: true) == ["failed 0", "failed 10", "failed 10", "failed 30"])
    }

    @Test func `is repeated when the caller who runs it is cancelled`() throws {
        #expect(try Self.answers(to: [0, 1, 2], cancellingSecondAt: 15) == ["0", "left", "15"])
    }
}

@Suite struct `An uploaded layer` {
    @Test func `is asked for again after a failure, after a while, and in a build that starts over`() async throws {
        let time = Mutex(ContinuousClock.now)
        let uploads = Mutex(0)
        let layers = UploadedLayers { time.withLock { $0 } }
        let diffID = BlobDigest(of: [1])
        let blob = Descriptor(mediaType: .dockerLayerGzip, digest: BlobDigest(of: [2]), size: 1)
        func count(_ source: ImageLayer.Source = .built(tarByteCount: 1)) async throws -> Int {
            _ = try await layers.ensure(.init(diffID: diffID, source: source)) {
                uploads.withLock { $0 += 1 }
                return (blob, false)
            }
            return uploads.withLock { $0 }
        }
        await #expect(throws: Failure.self) {
            try await layers.ensure(.init(diffID: diffID, source: .built(tarByteCount: 1))) { throw Failure() }
        }
        #expect(try await [count(), count()] == [1, 1])
        // A base may have the same files in another blob.
        #expect(try await count(.stored(blob)) == 2)
        time.withLock { $0 += UploadedLayers.ageMax }
        #expect(try await [count(), count()] == [3, 3])
        layers.forget()
        #expect(try await count() == 4)
    }
}
