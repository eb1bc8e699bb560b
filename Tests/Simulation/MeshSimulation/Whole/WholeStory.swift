// Several people build the same project with one mesh, to which things happen; then all is calm, and they build again.
package import Claims
import Solver
import Synchronization

package struct WholeStory: Sendable {
    package var nodes = 3
    package var clients = 2
    package var happenings: [Happening] = []
    package var faults = Faults.none
    /// Nil: one that is drawn.
    package var project: DrawnProject?
    /// The images have input records, and hidden inputs are edited between the builds, too.
    package var hasRecords = false
    /// The images have git files, and each client builds a branch of its own.
    package var hasBranches = false
    var platforms: MeshPlatforms?
    package var claimLimits = ClaimLimits()
    package var publisher: WholeMesh.PublisherMaker?
    /// Before the first build: everybody knows everybody then.
    package var meetingTime = Duration.seconds(4)

    /// Until membership, claims and links have got over the last that happened.
    private static let calmTime = Duration.seconds(20)
    /// Longer than any build takes.
    private static let buildTimeMax = Duration.seconds(600)

    package init() {}

    /// - Parameter isWild: things happen.
    package static func drawn(_ random: inout SeededGenerator, isWild: Bool) -> WholeStory {
        var story = WholeStory()
        story.nodes = 3 + random.below(3)
        story.clients = 2 + random.below(2)
        if isWild {
            story.faults.doubledPackets = random.below(20)
            story.faults.lostPackets = random.below(20)
            story.happenings = (0...random.below(4)).map { _ in
                .drawn(&random, nodes: story.nodes, clients: story.clients)
            }
        }
        return story
    }

    /// The world in which it was told. One that has no end was told as far as it came, and that breaks a rule.
    package func told(seed: UInt64, jobsMax: Int = Simulation.jobsMax) throws -> SimulatedWorld {
        let begun = Mutex<SimulatedWorld?>(nil)
        do {
            return try Simulation.run(seed: seed, jobsMax: jobsMax) { clock in
                await tell(seed: seed, clock) { world in begun.withLock { $0 = world } }
            }
        } catch {
            guard let world = begun.withLock({ $0 }) else { throw error }
            world.require(false, "\(error)")
            return world
        }
    }

    /// - Parameter begin: is given the world before anything happens there.
    package func tell(
        seed: UInt64, _ clock: SimulatedClock, begin: (SimulatedWorld) -> Void = { _ in }
    ) async -> SimulatedWorld {
        let mesh = WholeMesh(
            seed: seed, clock, nodes: nodes, faults: faults, claimLimits: claimLimits, publisher: publisher,
            platforms: platforms)
        let world = mesh.world
        begin(world)
        var random = SeededGenerator(seed: seed)
        var drawn = self.project ?? .drawn(&random)
        if platforms != nil { drawn = drawn.on(MeshPlatforms.ofImages, &random) }
        if hasBranches { drawn = drawn.withGit(&random) }
        let project = hasRecords ? drawn.recorded(&random) : drawn
        let edited = (hasRecords ? project.withOtherHiddenInputs(&random) : project).edited(&random)
        let (first, second) = checkouts(project, edited, &random)
        await mesh.run {
            try? await clock.sleep(for: meetingTime)
            await withDiscardingTaskGroup { group in
                for happening in happenings { group.addTask { await mesh.happen(happening) } }
                await withDiscardingTaskGroup { group in
                    for number in 0..<clients {
                        group.addTask {
                            try? await clock.sleep(for: .milliseconds(world.below(4_000)))
                            _ = await build(first[number], mesh.client(number), world)
                        }
                    }
                }
                group.cancelAll()
            }
            if !happenings.isEmpty { try? await clock.sleep(for: Self.calmTime) }
            await withDiscardingTaskGroup { group in
                for number in 0..<clients {
                    group.addTask {
                        let failure = await build(second[number], mesh.client(number), world)
                        world.require(failure == nil, "c\(number) failed in a calm mesh: \(failure ?? "")")
                    }
                }
            }
            // Homes let go of what they hear nothing of.
            try? await clock.sleep(for: .seconds(8))
            mesh.checkLeaks()
        }
        return world
    }

    /// What each client builds first, and what afterwards.
    private func checkouts(
        _ project: DrawnProject, _ edited: DrawnProject, _ random: inout SeededGenerator
    ) -> ([DrawnProject], [DrawnProject]) {
        guard hasBranches else {
            return (Array(repeating: project, count: clients), Array(repeating: edited, count: clients))
        }
        var branches = Branches(count: clients, &random)
        let first = (0..<clients).map { project.at(branches.checkout($0, &random)) }
        branches.move(&random)
        return (first, (0..<clients).map { edited.at(branches.checkout($0, &random)) })
    }

    private func build(_ project: DrawnProject, _ client: SimulatedClient, _ world: SimulatedWorld) async -> String? {
        world.say("\(client.name) builds")
        let start = world.clock.now
        let outcome = await client.build(project)
        let took = start.duration(to: world.clock.now)
        world.say("\(client.name) ended after \(took): \(outcome.failure ?? "all done")")
        world.require(took < Self.buildTimeMax, "a build of \(client.name) took \(took)")
        client.leave()
        return outcome.failure
    }
}
