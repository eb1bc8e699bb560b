// Who is there for a client's build: nobody counts to whom there is no link any more, and nobody is left out.
import MeshProtocol
import MeshSimulation
import NodeState
import RPC
import Scheduling
import Solver
import Synchronization
import Testing

@Suite struct `The nodes of a build` {
    /// Answers once, and has no link from then on; whoever listens was told before.
    private struct EndedLinks: NodeLinks {
        let system: MeshSystem
        let desk: NodeService

        func node(at address: PeerAddress) async throws -> (name: String, desk: NodeService) { (address.host, desk) }
        func hear(_ listener: @escaping @Sendable (EndedLink) -> Void) {}
    }

    /// Nobody is there, and it is known who was asked for.
    private final class SilentLinks: NodeLinks {
        let system: MeshSystem
        private let hosts = Mutex<Set<String>>([])

        init(system: MeshSystem) { self.system = system }

        var asked: Int { hosts.withLock { $0.count } }

        func node(at address: PeerAddress) async throws -> (name: String, desk: NodeService) {
            hosts.withLock { _ = $0.insert(address.host) }
            throw TransientNodeError("\(address) does not answer")
        }

        func hear(_ listener: @escaping @Sendable (EndedLink) -> Void) {}
    }

    /// To nodes that are linked already, by their names.
    private struct MadeLinks: NodeLinks {
        let system: MeshSystem

        func node(at address: PeerAddress) async throws -> (name: String, desk: NodeService) {
            (address.host, try NodeService.at(address.host, from: system))
        }

        func hear(_ listener: @escaping @Sendable (EndedLink) -> Void) {}
    }

    /// How many shards the node of `card` has, as a build of `buildClass` hears.
    private func busy(_ card: NodeInfo, for buildClass: String) throws -> [String] {
        try `Calls between nodes`.tell(rightCard: card) { pair, clock, diary in
            let join = [PeerAddress(host: "right", port: 7)]
            let nodes = MeshNodes(MadeLinks(system: pair.left), join: join, buildClass: buildClass) {
                try await clock.sleep(for: $0)
            }
            await nodes.discover()
            for arrival in BuildNodes(nodes, build: "b").start({ _ in NoWorker() }) {
                diary.write("\(arrival.capacity.busy)")
            }
        }.lines
    }

    @Test func `come with all that they have to do, whoever wants it`() throws {
        #expect(try busy(Drawn.card, for: "") == ["\(Drawn.card.running + Drawn.card.waiting)"])
    }

    @Test func `offer their slots, and leave the client no work`() throws {
        let card = NodeInfo(
            name: "right", version: "1", zone: "", peerAddress: "right:7", registryAddress: "", slots: 4, transfers: 1,
            memoryBytes: nil, isDraining: false, running: 0, waiting: 0)
        let told = try `Calls between nodes`.tell(rightCard: card) { pair, clock, diary in
            let join = [PeerAddress(host: "right", port: 7)]
            let nodes = MeshNodes(MadeLinks(system: pair.left), join: join, buildClass: "") {
                try await clock.sleep(for: $0)
            }
            func here(_ run: Int) -> NodeArrival {
                NodeArrival(id: .init(0), name: "", capacity: .init(run: run, transfer: 1), worker: NoWorker())
            }
            await nodes.discover()
            let workers = BuildNodes(nodes, build: "b")
            workers.whenAlone((alone: here(2), withOthers: here(0)))
            for node in workers.start({ _ in NoWorker() }) {
                diary.write("offers \(node.capacity.offersSlots), own slots \(workers.own?.capacity.run ?? -1)")
            }
        }
        #expect(told.lines == ["offers true, own slots 0"])
    }

    /// Of a class whose stages need much memory few fit beside each other: others may have the rest of the slots.
    @Test func `leave a class its slots while others are free`() throws {
        for (running, waiting, busy) in [(5, 0, 0), (6, 0, 0), (7, 0, 1), (8, 3, 5)] {
            let card = NodeInfo(
                name: "right", version: "1", zone: "", peerAddress: "right:7", registryAddress: "", slots: 8,
                transfers: 1, memoryBytes: nil, isDraining: false, running: running, waiting: waiting,
                classSlots: [ClassSlots(buildClass: "big", slots: 2), ClassSlots(buildClass: "small", slots: 8)])
            #expect(try self.busy(card, for: "big") == ["\(busy)"])
            #expect(try self.busy(card, for: "small") == ["\(running + waiting)"])
        }
    }

    @Test func `are looked for at all their addresses, however many there are`() throws {
        let join = (0..<100).map { PeerAddress(host: "n\($0)", port: 7) }
        let asked = try Simulation.run(seed: 1) { clock in
            let links = SilentLinks(system: MeshSystem(name: "c", clock: MeshClock(clock)))
            let nodes = MeshNodes(links, join: join, buildClass: "") { try await clock.sleep(for: $0) }
            _ = try? await nodes.watched { try await clock.sleep(for: .seconds(10)) }
            return links.asked
        }
        #expect(asked == join.count)
    }

    @Test func `are not those whose link ended while they were met`() throws {
        let card = NodeInfo(
            name: "a", version: "1", zone: "", peerAddress: "a:7", registryAddress: "", slots: 4, transfers: 1,
            memoryBytes: nil, isDraining: false, running: 0, waiting: 0)
        let (arrivals, holders) = try Simulation.run(seed: 1) { clock in
            let system = MeshSystem(name: "c", clock: MeshClock(clock))
            let desk = NodeService.open(DeskServices(clock, card: card), on: system)
            let nodes = MeshNodes(
                EndedLinks(system: system, desk: desk), join: [PeerAddress(host: "a", port: 7)], buildClass: ""
            ) { try await clock.sleep(for: $0) }
            await nodes.discover()
            return (BuildNodes(nodes, build: "b").start { _ in NoWorker() }.count, nodes.holders.count)
        }
        #expect(arrivals == 0 && holders == 0)
    }
}
