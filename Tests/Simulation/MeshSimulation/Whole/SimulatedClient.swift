// A host where somebody builds with the mesh: the real coordinator, and the real look-out for nodes.
import Digests
import Gossip
import MeshProtocol
import NodeState
import RPC
import Reports
import Scheduling
import Solver
import Stages
import Synchronization

package final class SimulatedClient: Sendable {
    static let buildClass = "ci"
    private static let slots = 2
    private static let transfers = 2

    package let name: String
    let world: SimulatedWorld
    let network: SimulatedNetwork
    let links: DialledLinks
    let disk: SimulatedDisk
    let platforms: MeshPlatforms?
    private let join: [PeerAddress]
    private let publisher: (any Publisher)?
    let slotRules: SlotRules?
    private let names = Mutex(0)

    init(
        _ name: String, join: [String], _ world: SimulatedWorld, _ network: SimulatedNetwork,
        publisher: (any Publisher)?, platforms: MeshPlatforms?, slotRules: SlotRules?
    ) {
        self.slotRules = slotRules
        self.platforms = platforms
        self.name = name
        self.world = world
        self.network = network
        self.publisher = publisher
        self.join = join.map { DialledLinks.address($0) }
        disk = SimulatedDisk(world.clock)
        links = DialledLinks(
            PeerIdentity(name: name, role: .client, classes: [Self.buildClass]), in: network, MeshClock(world.clock))
    }

    func newName() -> String {
        names.withLock { names in
            names += 1
            return "\(name)-\(names)"
        }
    }

    /// Its process has ended.
    func leave() { network.end(name, isDark: false) }

    /// Builds as somebody who calls `weft build` once; cancelled with the caller.
    func build(_ drawn: DrawnProject) async -> BuildOutcome { await build(together: [drawn])[0] }

    /// Builds as a server does: all at once, over one set of links. The outcomes are in the order of their ends.
    func build(together projects: [DrawnProject]) async -> [BuildOutcome] {
        await withTaskGroup(of: [BuildOutcome]?.self) { group in
            group.addTask {
                await self.links.run()
                return nil
            }
            group.addTask {
                let outcomes = await self.run(projects)
                await self.links.system.settle(within: .seconds(1))
                return outcomes
            }
            while let next = await group.next() {
                guard let next else { continue }
                group.cancelAll()
                return next
            }
            preconditionFailure("a build always has an outcome")
        }
    }

    private func run(_ projects: [DrawnProject]) async -> [BuildOutcome] {
        let clock = world.clock
        let nodes = MeshNodes(
            links, join: join, buildClass: Self.buildClass, allowsEmulation: platforms?.allowsEmulation ?? true
        ) { try await clock.sleep(for: $0) }
        await nodes.discover()
        let outcomes = try? await nodes.watched {
            await withTaskGroup(of: BuildOutcome.self, returning: [BuildOutcome].self) { group in
                for project in projects { group.addTask { await self.run(project, on: nodes) } }
                var outcomes: [BuildOutcome] = []
                for await outcome in group { outcomes.append(outcome) }
                return outcomes
            }
        }
        guard let outcomes else { preconditionFailure("a build always has an outcome") }
        return outcomes
    }

    private func run(_ drawn: DrawnProject, on nodes: MeshNodes) async -> BuildOutcome {
        let clock = world.clock
        let project = SimulatedProject(drawn, world, builder: name)
        let published = PublishedPlaces(world)
        let layers = LayerFetcher(
            world: world, disk: disk, links: links, nodes: { nodes.holders },
            beliefs: { await self.holders(of: $0, nodes) }, published: published)
        let repo = SimulatedRepo(world, project, limit: Self.transfers, publisher: publisher) { content, holders in
            for layer in content.layers.map(\.diffID) {
                let hints = (holders[layer] ?? []).compactMap { nodes.name(of: $0.raw) }
                try await self.upload(layer, hints, layers)
            }
        } decided: { layers, stage in
            published.note(layers, in: stage)
        }
        let own = Worker(runner: OwnRunner(client: self, project: project, nodes: nodes, layers: layers))
        func here(_ run: Int) -> NodeArrival {
            NodeArrival(
                id: BuildMachine.ownNode, name: "", capacity: .init(run: run, transfer: Self.transfers), worker: own,
                platforms: platforms?.client)
        }
        let build = newName()
        let workers = BuildNodes(nodes, build: build)
        defer { workers.end() }
        workers.whenAlone((alone: here(Self.slots), withOthers: here(0)))
        let arrivals = workers.start {
            LinkedWorker(
                client: self, project: project, build: build, nodes: nodes, fetcher: layers, address: $0.address)
        }
        let first = (platforms == nil ? nil : workers.own) ?? here(arrivals.isEmpty ? Self.slots : 0)
        var all = Coordinator.Nodes([first] + arrivals, changes: workers.changes) { try await clock.sleep(for: $0) }
        all.noteDemand = { [slotRules] demand in
            workers.note(demand)
            slotRules?.note(backlog: demand.backlog, of: build)
        }
        let tries = TriedStages()
        let coordinator = Coordinator(
            drawn.request(retries: BuildRequest.retriesMax),
            world: Coordinator.World(
                frontend: project, destination: .repo(repo),
                nodes: all,
                report: { [world, name] event in
                    tries.note(event)
                    world.say("\(name): \(BuildRun.line(event))")
                    if case .stageFailed = event { project.noteFailure() }
                },
                now: { [world] in world.moment }))
        let outcome = await coordinator.run()
        project.end()
        let busy = project.asking + repo.running
        world.require(busy == 0, "\(busy) things of \(name) go on after the end")
        if outcome.failure == nil { project.check(outcome) }
        world.require(
            Task.isCancelled || tries.mayFail(outcome, world),
            "\(name) failed without a reason: \(outcome.failure ?? "")")
        return outcome
    }

    /// What the registry has does not come here.
    private func upload(_ layer: BlobDigest, _ hints: [String], _ layers: LayerFetcher) async throws {
        let isThere = world.state.withLock { $0.uploaded.contains(layer) }
        if isThere, !disk.has(layer), await layers.isNamed(layer, hints: hints) { return }
        guard try await layers.bring(layer, hints: hints) else { throw LostSimulatedLayer(layer: layer) }
        world.state.withLock { _ = $0.uploaded.insert(layer) }
        world.say("\(name) uploaded the layer \(layer.short)")
    }

    /// As the first node that answers says.
    private func holders(of name: HeldDigest, _ nodes: MeshNodes) async -> [String] {
        for place in nodes.holders.prefix(2) {
            let query = AvailabilityQuery(names: [name])
            if let answer = try? await links.node(at: place.address).desk.availability(query) {
                return answer.holders.first?.nodes ?? []
            }
        }
        return []
    }
}

/// What the client's own process makes when no node is left.
private struct OwnRunner: StageRunner {
    let client: SimulatedClient
    let project: SimulatedProject
    let nodes: MeshNodes
    let layers: LayerFetcher

    func remembered(_ steps: [StageDigest]) async -> [StageDigest: StepRecord] { client.disk.remembered(steps) }

    @concurrent func run(
        _ order: ExecRequest, report: @escaping @Sendable (BuildEvent) -> Void, began: @Sendable () -> Void
    ) async throws -> StageResult {
        began()
        project.check(order)
        client.platforms?.check(order, on: nil, client.world)
        let maker = StageMaker(host: client.name, world: client.world, disk: client.disk, layers: layers)
        return try await maker.make(
            order, hints: order.holders.mapValues { $0.compactMap { nodes.name(of: $0.raw) } })
    }
}
