// The simulation is as strict as the product: who is asked for a layer, and which layers a registry gives.
import Digests
import NodeState
import RPC
import Stages
import Testing

@testable import MeshSimulation

@Suite struct `A layer of a simulated mesh` {
    private static let own = LayerID(diffID: BlobDigest(of: [1]), byteCount: 1)
    private static let others = LayerID(diffID: BlobDigest(of: [2]), byteCount: 1)

    private static func world() -> SimulatedWorld {
        SimulatedWorld(seed: 0, clock: SimulatedClock(SeededExecutor(seed: 0)), faults: .none)
    }

    /// It goes up before it is decided whose stage counts.
    @Test func `is given by the registry only in a stage that won`() {
        let world = Self.world()
        let places = PublishedPlaces(world)
        let stage = StageID(digest: StageDigest(of: ["a"]), timestamp: 1)
        world.add(stage, content: StageContent(root: .scratch, layers: [Self.others]))
        #expect(places.stage(with: Self.others.diffID) == nil)
        places.note([Self.own, Self.others], in: stage)
        #expect(places.stage(with: Self.own.diffID) == nil)
        #expect(places.stage(with: Self.others.diffID) == stage)
    }

    @Test func `is named only by who worked for the build, and gave no wrong bytes`() {
        let world = Self.world()
        let links = DialledLinks(
            PeerIdentity(name: "c0", role: .client, classes: []), in: SimulatedNetwork(seed: 0, world.clock),
            MeshClock(world.clock))
        let places = ["n0", "n1", "n2"].map { NodePlace(name: $0, address: DialledLinks.address($0)) }
        let layers = LayerFetcher(
            world: world, disk: SimulatedDisk(world.clock), links: links, nodes: { places }, beliefs: { _ in ["n0"] })
        #expect(layers.witnesses([]).isEmpty)
        #expect(layers.witnesses(["n1", "n2", "gone"]).map(\.name) == ["n1", "n2"])
        layers.distrust("n1")
        #expect(layers.witnesses(["n1", "n2"]).map(\.name) == ["n2"])
    }
}
