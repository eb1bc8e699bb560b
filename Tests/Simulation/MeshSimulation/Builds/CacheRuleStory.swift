// Two projects whose steps read from a cache mount what earlier ones wrote, built at once by new clients, commit after commit.
import Scheduling
import Solver
import Stages

struct CacheRuleStory {
    private enum Happening {
        case drain, kill, evict
    }

    private static let commitCount = 4

    private let world: SimulatedWorld
    private let caches: SimulatedCaches
    private let nodeCount: Int
    private let capacity: Scheduler.NodeCapacity
    /// Its nodes only drain.
    private let isLossless: Bool
    private let hasWorkingClient: Bool
    private var random: SeededGenerator
    private var projects: [MountProject]
    private var before: [BuildRun] = []

    /// - Parameter ignoresNeeds: nodes give each step their latest snapshot, and the client does not know that.
    static func told(_ seed: UInt64, _ clock: SimulatedClock, ignoresNeeds: Bool = false) async -> SimulatedWorld {
        var story = CacheRuleStory(seed, clock, ignoresNeeds: ignoresNeeds)
        for _ in 0..<commitCount { await story.commit() }
        return story.world
    }

    private init(_ seed: UInt64, _ clock: SimulatedClock, ignoresNeeds: Bool) {
        var random = SeededGenerator(seed: seed)
        world = SimulatedWorld(seed: seed, clock: clock, faults: .none)
        nodeCount = 2 + random.below(3)
        isLossless = random.chance(40)
        hasWorkingClient = !isLossless && random.chance(25)
        let careless = ignoresNeeds ? (0...nodeCount).map { $0 == 0 ? "" : "n\($0)" } : []
        caches = SimulatedCaches(world, careless: Set(careless))
        capacity = Scheduler.NodeCapacity(run: 1 + random.below(2), transfer: 2)
        let overwrites = random.chance(50)
        projects = ["a", "b"].map { MountProject($0, overwrites: overwrites, &random) }
        self.random = random
    }

    /// A build may fail when its nodes are killed or evict again and again. The next one, on a calm mesh, must not.
    private mutating func commit() async {
        for index in projects.indices { projects[index].edit(&random) }
        // The first node stays.
        let happenings = (1...nodeCount).dropFirst().filter { _ in random.chance(50) }.map { node in
            (
                node, Duration.milliseconds(random.below(6_000)),
                isLossless ? .drain : [Happening.drain, .kill, .evict][random.below(3)]
            )
        }
        if !isLossless, random.chance(40) { caches.evict(at: "n\(1 + random.below(nodeCount))") }
        let failures = await build(with: happenings)
        guard !failures.isEmpty else { return }
        world.require(happenings.contains { $0.2 != .drain }, "the build failed: \(failures[0])")
        let again = await build(with: [])
        world.require(again.isEmpty, "the build failed on a calm mesh: \(again.first ?? "")")
    }

    private mutating func build(with happenings: [(node: Int, after: Duration, what: Happening)]) async -> [String] {
        let (world, caches) = (world, caches)
        caches.lose("")
        let meshes = projects.map { _ in SimulatedMesh(world, copiesMax: .max, caches: caches) }
        let builds = zip(projects, meshes).map { project, mesh in
            BuildRun(
                project.drawn, world, builder: project.name, capacity: capacity, mesh: mesh, others: nodeCount,
                retries: BuildRequest.retriesMax, arriving: arriving)
        }
        for (build, earlier) in zip(builds, before) {
            for (node, earlier) in zip(build.others, earlier.others) { node.inherit(from: earlier, losing: 0) }
        }
        before = builds
        return await withTaskGroup(of: BuildOutcome?.self) { group in
            for build in builds { group.addTask { await build.run(stoppingAfter: .seconds(7_200), .deadline) } }
            for (node, after, what) in happenings {
                for (build, mesh) in zip(builds, meshes) {
                    group.addTask {
                        guard (try? await world.clock.sleep(for: after)) != nil else { return nil }
                        await Self.happen(what, to: build.others[node - 1], mesh, caches)
                        return nil
                    }
                }
            }
            var outcomes: [BuildOutcome] = []
            for await case let outcome? in group {
                outcomes.append(outcome)
                if outcomes.count == builds.count { group.cancelAll() }
            }
            return outcomes.compactMap(\.failure)
        }
    }

    private func arriving(_ arrival: NodeArrival) -> NodeArrival {
        var arrival = arrival
        if arrival.id == BuildMachine.ownNode, !hasWorkingClient { arrival.capacity.run = 0 }
        guard arrival.id != BuildMachine.ownNode else { return arrival }
        arrival.capacity.offersSlots = true
        return NodeArrival(
            id: arrival.id, name: arrival.name, capacity: arrival.capacity,
            worker: QueueingWorker(worker: arrival.worker, world: world))
    }

    private static func happen(
        _ what: Happening, to node: SimulatedNode, _ mesh: SimulatedMesh, _ caches: SimulatedCaches
    ) async {
        switch what {
        case .drain: mesh.drain(node.id)
        case .evict: caches.evict(at: node.meshName)
        case .kill:
            caches.lose(node.meshName)
            node.forget()
            await mesh.crash(node.id)
        }
    }
}

/// One image. Each RUN writes a file of its own, and reads those of all the RUNs that it depends on.
private struct MountProject {
    let name: String
    private let isStaged: Bool
    /// Stage 0 is the base. A stage with a source is a COPY, and any other a RUN.
    private var shape: [(on: Int, from: Int?)] = [(0, nil)]
    private var versions: [Int]
    private let cache: String
    private let verb: String

    /// Its files have the names of the other project's, and some of its commits are reverts.
    private let overwrites: Bool
    private var earlier: [[Int]] = []

    init(_ name: String, overwrites: Bool, _ random: inout SeededGenerator) {
        self.overwrites = overwrites
        self.name = name
        isStaged = random.chance(40)
        cache = random.chance(70) ? "shared" : name
        verb = random.chance(80) ? "read" : "try"
        // Branches, which COPYs then join, and a last RUN.
        for number in 1...2 + random.below(4) {
            shape.append((random.chance(60) ? number - 1 : random.below(number), nil))
        }
        let parents = Set(shape.map(\.on))
        for top in shape.indices.dropLast() where !parents.contains(top) { shape.append((shape.count - 1, top)) }
        shape.append((shape.count - 1, nil))
        versions = shape.map { _ in 0 }
    }

    private func ancestors(of number: Int) -> Set<Int> {
        guard number > 0 else { return [] }
        let inputs = [shape[number].on] + [shape[number].from].compactMap(\.self)
        return inputs.reduce(Set(inputs)) { $0.union(ancestors(of: $1)) }
    }

    mutating func edit(_ random: inout SeededGenerator) {
        if overwrites, !earlier.isEmpty, random.chance(40) { versions = earlier[random.below(earlier.count)] }
        defer { earlier.append(versions) }
        let edited = 1 + random.below(shape.count - 1)
        for number in shape.indices where number == edited || ancestors(of: number).contains(edited) {
            versions[number] = earlier.count + 1
        }
    }

    var drawn: DrawnProject {
        let stages = shape.enumerated().map { number, place -> DrawnStage in
            guard number > 0 else { return .base("alpine") }
            let begins = place.on != number - 1
            if let from = place.from {
                return .copy("\(name) \(versions[number])", on: place.on, from: from, begins: begins)
            }
            let reads = ancestors(of: number).sorted().filter { $0 > 0 && shape[$0].from == nil }
            func file(_ number: Int) -> String { "\(overwrites ? "file" : name)\(number)@\(name)\(versions[number])" }
            let commands = reads.map { "\(verb) \(file($0))" } + ["write \(file(number))"]
            var stage = DrawnStage.run(commands.joined(separator: ";"), on: place.on, begins: begins)
            stage.cache = cache
            return stage
        }
        return DrawnProject(DrawnImage(name: name, isStaged: isStaged, stages: stages))
    }
}
