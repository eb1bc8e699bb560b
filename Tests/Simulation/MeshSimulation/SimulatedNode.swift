// A node that makes layers: each says what it was made by and on, so that a wrong parent is seen at once.
import Claims
package import Digests
package import Reports
package import Scheduling
import Solver
package import Stages
import Synchronization

package final class SimulatedNode: StageRunner {
    private struct State {
        var steps: [StageDigest: StepRecord] = [:]
        var runs: [String: Int] = [:]
        /// By stage of a staged image, the key in `runs` of its latest run.
        var latestRuns: [StageIndex: String] = [:]
        var running = 0
        var runCount = 0
        /// When each step last used its cache.
        var caches: [CacheMountUse: Int64] = [:]
        var coldRunCount = 0
    }

    private let world: SimulatedWorld
    private let project: SimulatedProject
    private let limit: Int
    package let id: Scheduler.NodeID
    private let mesh: SimulatedMesh?
    private let mounts: SimulatedCaches?
    private let state = Mutex(State())

    /// - Parameters:
    ///   - limit: runs at once.
    ///   - mesh: nil where there is no other node.
    package init(
        _ world: SimulatedWorld, _ project: SimulatedProject, limit: Int, id: Scheduler.NodeID = BuildMachine.ownNode,
        mesh: SimulatedMesh? = nil
    ) {
        mounts = mesh?.caches
        self.world = world
        self.project = project
        self.limit = limit
        self.id = id
        self.mesh = mesh
    }

    package var running: Int { state.withLock { $0.running } }
    /// Runs that were begun.
    package var runCount: Int { state.withLock { $0.runCount } }

    /// Runs that found a cache mount without their files.
    package var coldRunCount: Int { state.withLock { $0.coldRunCount } }

    /// Milliseconds that a cold cache adds to a run.
    private static let coldCacheTime: Int64 = 20_000

    /// Steps of an earlier build, of which some are lost.
    package func inherit(from other: SimulatedNode, losing percent: Int) {
        let caches = other.state.withLock { $0.caches }
        state.withLock { $0.caches = caches }
        let steps = other.state.withLock { $0.steps }.sorted { $0.key < $1.key }
        for (digest, step) in steps where !world.chance(percent) {
            state.withLock { $0.steps[digest] = step }
            if let layer = step.layer { mesh?.add(layer.diffID, at: id) }
        }
    }

    /// As if other clients had run some of the project's steps here.
    func warm(_ drawn: DrawnProject, percent: Int) {
        for (number, image) in drawn.images.enumerated() {
            for use in image.lowered(image: number, arguments: [:]).stages.flatMap(\.cacheUses)
            where world.chance(percent) {
                state.withLock { $0.caches[use] = world.milliseconds }
            }
        }
    }

    /// Its disk is gone.
    package func forget() {
        state.withLock {
            $0.steps = [:]
            $0.caches = [:]
        }
    }

    package func remembered(_ steps: [StageDigest]) async -> [StageDigest: StepRecord] {
        try? await project.ask("remember", failing: 0) { try await world.pass(longest: 20) }
        guard mesh?.isDead(id) != true else { return [:] }
        return state.withLock { state in state.steps.filter { steps.contains($0.key) } }
    }

    package func caches(_ query: CacheMountQuery) async -> CacheMountReport {
        try? await project.ask("warm caches", failing: 0) { try await world.pass(longest: 20) }
        guard mesh?.isDead(id) != true else { return CacheMountReport() }
        if let mounts { return mounts.answer(query, at: meshName) }
        let warmth = state.withLock { $0.caches }.filter { query.uses.contains($0.key) }.mapValues {
            CacheMountWarmth(idle: world.milliseconds - $0, coldRun: Self.coldCacheTime + 500, warmRun: 500)
        }
        // These mounts have no files, so each node has whatever a step needs.
        let items = query.items.map {
            CacheMountReport.Item(cache: $0.cache, generation: 0, snapshots: [SnapshotSummary(writes: $0.writes)])
        }
        return CacheMountReport(warmth: warmth, items: items)
    }

    private func useCaches(_ order: ExecRequest) async throws {
        for use in order.work.mounts.compactMap(\.cacheID).map({ CacheMountUse(cacheID: $0, of: order.title) }) {
            let isCold = state.withLock { $0.caches[use] == nil }
            world.say("\(name) finds the cache of \(order.title) \(isCold ? "cold" : "warm")")
            if isCold {
                state.withLock { $0.coldRunCount += 1 }
                try await world.clock.sleep(for: .milliseconds(Self.coldCacheTime))
            }
            state.withLock { $0.caches[use] = world.milliseconds }
        }
    }

    @concurrent package func run(
        _ order: ExecRequest, report: @escaping @Sendable (BuildEvent) -> Void, began: @Sendable () -> Void
    ) async throws -> StageResult {
        state.withLock { $0.running += 1 }
        defer { state.withLock { $0.running -= 1 } }
        // A wait that the node does not report, so only a timeout recalls the step.
        if mounts != nil, world.chance(25) { try await world.clock.sleep(for: .milliseconds(world.below(3_000))) }
        began()
        let number = begin(order)
        do {
            return try await make(order)
        } catch {
            if let number, let digest = order.digest { mesh?.endInVain(number, order, digest) }
            throw error
        }
    }

    private func make(_ order: ExecRequest) async throws -> StageResult {
        let start = world.clock.now
        try await fetch(order)
        if mounts == nil { try await useCaches(order) }
        func work() async throws {
            try await world.pass(longest: 1_000)
            try await answerUnlessDead()
        }
        var write: BlobDigest?
        if let mounts { write = try await mounts.run(order, at: meshName, work) } else { try await work() }
        try world.mayFail(world.faults.failingRuns, "run of \(order.title)")
        let layer = world.chance(15) ? nil : world.makeLayer(order)
        if order.isRemembered, let digest = order.digest {
            var step = StepRecord(
                layer: layer, on: order.base, reading: order.sourceChains ?? [], refreshedAt: order.refreshedAt)
            step.cacheWrite = write
            state.withLock { $0.steps[digest] = step }
        }
        if let layer { mesh?.add(layer.diffID, at: id) }
        world.say("\(name) ran \(order.title)")
        var result = StageResult(layer: layer, pulledFrom: nil, duration: start.duration(to: world.clock.now))
        result.cacheWrite = write
        return result
    }

    /// As the coordinator knows it.
    var meshName: String { id == BuildMachine.ownNode ? "" : "n\(id.raw)" }

    private var name: String { mesh == nil ? project.builder : "\(project.builder) on \(id.raw)" }

    private func fetch(_ order: ExecRequest) async throws {
        let contents =
            (order.base == .anything ? [] : [order.parent]) + order.sources.sorted { $0.key < $1.key }.map(\.value)
        try project.readLayers(below: contents, for: "a run")
        try await mesh?.fetch(contents, holders: order.holders, to: id, "\(order.title)")
        try await answerUnlessDead()
    }

    /// Nothing comes from a dead node, not even an error.
    private func answerUnlessDead() async throws {
        while mesh?.isDead(id) ?? false { try await world.clock.sleep(for: .seconds(3_600)) }
    }

    /// The number of the start, where other nodes may begin the same.
    private func begin(_ order: ExecRequest) -> Int? {
        world.say("\(name) runs \(order.title)")
        project.requireBusy("run of \(order.title)")
        guard let digest = order.digest else {
            world.require(false, "\(order.title) runs without a digest")
            return nil
        }
        // A step has one content in a build; a stage of a staged image runs again when what it was made on did not win.
        let name = "\(project.rounds) " + (order.isRemembered ? digest.hex : world.key(of: order, digest))
        let (count, running) = state.withLock { state in
            // A stage may come back to files that it ran on: its parent can lose to a publication with other files, and
            // the stage above that to one with the first files.
            if !order.isRemembered, let latest = state.latestRuns.updateValue(name, forKey: order.stage), latest != name
            {
                state.runs[latest] = nil
            }
            state.runs[name, default: 0] += 1
            state.runCount += 1
            return (state.runs[name, default: 0], state.running)
        }
        if mesh == nil { world.require(count == 1, "\(digest) ran \(count) times in one build: \(order.title)") }
        world.require(running <= limit, "\(running) runs at once, and \(limit) are allowed")
        project.check(order)
        return mesh?.begin(order, digest, at: id)
    }
}
