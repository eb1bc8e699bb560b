// Many clients build at once on a small mesh: images that share their first steps, and end with a long one of their own.
import Solver

struct CrowdStory: Sendable {
    /// By then all nodes agree on the homes of claims.
    private static let meetingTime = Duration.seconds(10)

    private let seed: UInt64
    private let nodeCount: Int
    /// The builds of each process. One with several is a server.
    private var clients: [[DrawnProject]] = []

    init(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        self.seed = seed
        nodeCount = 3 + random.below(3)
        let libraries = random.below(4)
        for client in 0..<6 + random.below(5) {
            let builds = (0..<(random.chance(25) ? 2 + random.below(3) : 1)).map { build in
                let names = (0..<(random.chance(8) ? 8 : 1 + random.below(2))).map { "app-\(client)-\(build)-\($0)" }
                return DrawnProject(images: names.map { Self.image($0, libraries: libraries, &random) })
            }
            clients.append(builds)
        }
    }

    /// - Parameter libraries: the shared steps of which it takes one as its second.
    private static func image(_ name: String, libraries: Int, _ random: inout SeededGenerator) -> DrawnImage {
        var stages: [DrawnStage] = [.base("alpine"), .run("3000 ms of packages")]
        if libraries > 0 { stages.append(.run("4000 ms of library \(random.below(libraries))")) }
        stages += [.copy("50 ms of \(name)"), .run("\(4_000 + random.below(6_000)) ms of \(name)")]
        return DrawnImage(name: name, isStaged: false, stages: stages)
    }

    func told(reportsWaits: Bool = true) throws -> SimulatedWorld {
        try Simulation.run(seed: seed, jobsMax: 5 * Simulation.jobsMax) { clock in
            let mesh = WholeMesh(
                seed: seed, clock, nodes: nodeCount, faults: .none, checksSlots: true, reportsWaits: reportsWaits)
            await mesh.run {
                await withDiscardingTaskGroup { group in
                    group.addTask { await mesh.slotRules?.watch(mesh.nodes) }
                    await withDiscardingTaskGroup { group in
                        for number in clients.indices { group.addTask { await build(number, on: mesh) } }
                    }
                    group.cancelAll()
                }
                try? await clock.sleep(for: .seconds(8))
                mesh.checkLeaks()
            }
            return mesh.world
        }
    }

    private func build(_ number: Int, on mesh: WholeMesh) async {
        let (world, client) = (mesh.world, mesh.client(number))
        try? await world.clock.sleep(for: Self.meetingTime + .milliseconds(world.below(2_000)))
        for outcome in await client.build(together: clients[number]) {
            world.require(outcome.failure == nil, "\(client.name) failed in a calm mesh: \(outcome.failure ?? "")")
        }
        client.leave()
    }
}
