// Long sleeps of the mesh's clock are made of short timers, so that a cancelled one leaves nothing behind for long.
import MeshSimulation
import RPC
import Synchronization
import Testing

@Suite struct `The clock of calls` {
    private final class RecordingClock: Clock {
        let base: SimulatedClock
        let timers = Mutex<[Duration]>([])

        init(_ base: SimulatedClock) { self.base = base }

        var now: SimulatedClock.Instant { base.now }
        var minimumResolution: Duration { base.minimumResolution }

        func sleep(until deadline: SimulatedClock.Instant, tolerance: Duration?) async throws {
            timers.withLock { $0.append(base.now.duration(to: deadline)) }
            try await base.sleep(until: deadline, tolerance: tolerance)
        }
    }

    @Test(arguments: [(3, [3]), (5, [5]), (12, [5, 5, 2])])
    func `sleeps the whole time in short timers`(seconds: Int, timers: [Int]) throws {
        let (found, elapsed) = try Simulation.run(seed: 0) { base in
            let recording = RecordingClock(base)
            let clock = MeshClock(recording, timerMax: .seconds(5))
            try? await clock.sleep(.seconds(seconds))
            return (recording.timers.withLock { $0 }, clock.now())
        }
        #expect(found == timers.map { .seconds($0) } && elapsed == .seconds(seconds))
    }

    @Test func `sets no further timer after a cancellation`() throws {
        let found = try Simulation.run(seed: 0) { base in
            let recording = RecordingClock(base)
            await withDiscardingTaskGroup { group in
                group.addTask { try? await MeshClock(recording, timerMax: .seconds(5)).sleep(.seconds(86_400)) }
                try? await base.sleep(for: .seconds(7))
                group.cancelAll()
            }
            return recording.timers.withLock { $0 }
        }
        #expect(found == [.seconds(5), .seconds(5)])
    }
}
