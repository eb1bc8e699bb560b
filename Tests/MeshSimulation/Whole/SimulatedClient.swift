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
    private let names = Mutex(0)

    init(
        _ name: String, join: [String], _ world: SimulatedWorld, _ network: SimulatedNetwork,
        publisher: (any Publisher)?, platforms: MeshPlatforms?
    ) {
        self.platforms = platforms
        (self.name, self.world, self.network, self.publisher) = (name, world, network, publisher)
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
    func build(_ drawn: DrawnProject) async -> BuildOutcome {
        await withTaskGroup(of: BuildOutcome?.self) { group in
            group.addTask {
                await self.links.run()
                return nil
            }
            group.addTask {
                let outcome = await self.run(drawn)
                await self.links.system.settle(within: .seconds(1))
                return outcome
            }
            while let next = await group.next() {
                guard let next else { continue }
                group.cancelAll()
                return next
            }
            preconditionFailure("a build always has an outcome")
        }
    }

    private func run(_ drawn: DrawnProject) async -> BuildOutcome {
        let clock = world.clock
        let project = SimulatedProject(drawn, world, builder: name)
        let nodes = MeshNodes(
            links, join: join, buildClass: Self.buildClass, allowsEmulation: platforms?.allowsEmulation ?? true
        ) { try await clock.sleep(for: $0) }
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
        nodes.whenAlone((alone: here(Self.slots), withOthers: here(0)))
        let build = newName()
        let arrivals = await nodes.start {
            LinkedWorker(
                client: self, project: project, build: build, nodes: nodes, fetcher: layers, address: $0)
        }
        let first = (platforms == nil ? nil : nodes.own) ?? here(arrivals.isEmpty ? Self.slots : 0)
        let tries = TriedStages()
        let coordinator = Coordinator(
            drawn.request(retries: BuildRequest.retriesMax),
            world: Coordinator.World(
                frontend: project, destination: .repo(repo),
                nodes: Coordinator.Nodes([first] + arrivals, changes: nodes.changes) {
                    try await clock.sleep(for: $0)
                },
                report: { [world, name] event in
                    tries.note(event)
                    world.say("\(name): \(BuildRun.line(event))")
                    if case .stageFailed = event { project.noteFailure() }
                },
                now: { [world] in world.moment }))
        guard let outcome = try? await nodes.watched({ await coordinator.run() }) else {
            preconditionFailure("a build always has an outcome")
        }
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
    private func holders(of name: HeldName, _ nodes: MeshNodes) async -> [String] {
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

    func remembered(_ steps: [StageDigest]) async -> [StageDigest: RememberedStep] { client.disk.remembered(steps) }

    @concurrent func run(
        _ order: StageOrder, report: @escaping @Sendable (BuildEvent) -> Void, began: @Sendable () -> Void
    ) async throws -> StageResult {
        began()
        project.check(order)
        client.platforms?.check(order, on: nil, client.world)
        let maker = StageMaker(host: client.name, world: client.world, disk: client.disk, layers: layers)
        return try await maker.make(
            order, hints: order.holders.mapValues { $0.compactMap { nodes.name(of: $0.raw) } })
    }
}
