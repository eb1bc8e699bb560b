// When a node stops accepting work for a fault of its host, and when it returns.
import MeshSimulation
import NodeState
import RPC
import Synchronization
import Testing

private final class Host: Sendable {
    /// So many of the next trials fail.
    let failures = Mutex(0)
    let trials = Mutex(0)
    let changes = Mutex<[String?]>([])

    func health(_ clock: SimulatedClock, trialSeconds: Int = 1) -> NodeHealth {
        let world = NodeHealth.World(clock: MeshClock(clock)) {
            self.trials.withLock { $0 += 1 }
            try await clock.sleep(for: .seconds(trialSeconds))
            let fails = self.failures.withLock { left in
                left -= 1
                return left >= 0
            }
            if fails { throw TransientNodeError("no\nnetwork") }
        } suspectsFault: {
            false
        } changed: { fault in
            self.changes.withLock { $0.append(fault) }
        }
        return NodeHealth(world)
    }
}

@Suite struct `Node health` {
    @Test(
        arguments: [(0, nil, nil), (1, "no network", nil), (2, "no network", "no network")] as [(Int, String?, String?)]
    )
    func `needs one failed trial to retry a step, and two to take the node out`(
        failures: Int, ofStep: String?, ofNode: String?
    ) throws {
        let host = Host()
        host.failures.withLock { $0 = failures }
        let faults = try Simulation.run(seed: 1) { clock in
            let health = host.health(clock)
            return [await health.fault(since: health.history), health.history.fault]
        }
        #expect(faults == [ofStep, ofNode])
    }

    @Test func `shares trials between steps that fail together`() throws {
        let host = Host()
        try Simulation.run(seed: 1) { clock in
            let health = host.health(clock)
            await withDiscardingTaskGroup { group in
                for _ in 0..<50 { group.addTask { await health.check() } }
            }
        }
        #expect((1...2).contains(host.trials.withLock { $0 }))
    }

    @Test func `recovers by itself, and remembers the fault for steps that ran meanwhile`() throws {
        let host = Host()
        host.failures.withLock { $0 = 10 }
        let fault = try Simulation.run(seed: 1) { clock in
            let health = host.health(clock)
            let start = health.history
            await withDiscardingTaskGroup { group in
                group.addTask { await health.run() }
                try? await clock.sleep(for: .seconds(200))
                group.cancelAll()
            }
            return await health.fault(since: start)
        }
        #expect(fault == "no network")
        #expect(host.changes.withLock { $0 } == ["no network", nil])
        #expect(host.trials.withLock { $0 } == 11)
    }

    @Test(arguments: [(10, nil), (100, "a trial step did not finish in 30 s")] as [(Int, String?)])
    func `counts a trial that hangs, but not one that is cancelled`(seconds: Int, expected: String?) throws {
        let failure = try Simulation.run(seed: 1) { clock in
            let health = Host().health(clock, trialSeconds: 1_000)
            await withDiscardingTaskGroup { group in
                group.addTask { await health.check() }
                try? await clock.sleep(for: .seconds(seconds))
                group.cancelAll()
            }
            return health.history.lastFailure
        }
        #expect(failure == expected)
    }
}
