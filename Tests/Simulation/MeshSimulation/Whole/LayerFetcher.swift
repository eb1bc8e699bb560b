// How a host of a simulated mesh gets layers: from who is said to have them, and nothing is believed unseen.
import Digests
import Gossip
import MeshProtocol
import NodeState
import RPC
import Stages
import Synchronization

/// Layers that a stage stands on, and nobody gives.
struct LostSimulatedLayer: MissedLayer, CustomStringConvertible {
    let layer: BlobDigest

    var description: String { "no node that answers has the layer \(layer)" }
}

/// Asks those whom `PeerLayers` asks.
final class LayerFetcher: Sendable {
    /// Nodes that are asked for a layer of which nobody said where it is.
    private static let askedMax = 16

    private let world: SimulatedWorld
    private let disk: SimulatedDisk
    private let links: DialledLinks
    private let nodes: @Sendable () -> [NodePlace]
    private let beliefs: @Sendable (HeldDigest) async -> [String]
    private let published: PublishedPlaces?
    private let distrusted = Mutex<Set<String>>([])

    /// - Parameter published: nil on nodes, which read no repo.
    init(
        world: SimulatedWorld, disk: SimulatedDisk, links: DialledLinks, nodes: @escaping @Sendable () -> [NodePlace],
        beliefs: @escaping @Sendable (HeldDigest) async -> [String], published: PublishedPlaces? = nil
    ) {
        self.world = world
        self.disk = disk
        self.links = links
        self.nodes = nodes
        self.beliefs = beliefs
        self.published = published
    }

    private var host: String { links.identity.name }

    /// False when nobody gives it. Throws when there is no room for it.
    func bring(_ layer: BlobDigest, hints: [String]) async throws -> Bool {
        if disk.verify(layer) { return true }
        let asked = await places(of: layer, hints)
        for place in asked {
            try Task.checkCancellation()
            if try await fetch(layer, from: place, isDoubted: false) { return true }
        }
        guard let stage = published?.stage(with: layer) else {
            let names = "asked \(asked.map(\.name)), said to have it \(hints.sorted())"
            world.say("nobody gives \(host) the layer \(layer.short): \(names)")
            return false
        }
        try await world.pass(longest: 100)
        try disk.add(layer)
        world.say("\(host) takes the layer \(layer.short) out of \(stage)")
        return true
    }

    /// Those who are said to have it, then others; whoever is distrusted comes last.
    private func places(of layer: BlobDigest, _ hints: [String]) async -> [NodePlace] {
        let believed = await beliefs(HeldDigest(layer: layer))
        let (all, distrusted) = (nodes(), distrusted.withLock { $0 })
        let named =
            believed.compactMap { name in all.first { $0.name == name } }
            + all.filter { hints.contains($0.name) && !believed.contains($0.name) }
        let places = named + Array(all.filter { !named.contains($0) }.prefix(Self.askedMax))
        return places.filter { !distrusted.contains($0.name) } + places.filter { distrusted.contains($0.name) }
    }

    private func fetch(_ layer: BlobDigest, from place: NodePlace, isDoubted: Bool) async throws -> Bool {
        guard await isNamed(layer, by: place, isDoubted: isDoubted) else { return false }
        try await world.pass(longest: 100)
        guard let isRight = links.network.read(layer, at: place.name, from: host) else { return false }
        if isRight {
            try disk.add(layer)
            world.say("\(host) gets the layer \(layer.short) from \(place.name)")
            return true
        }
        world.say("\(host) gets wrong bytes from \(place.name) for the layer \(layer.short)")
        guard isDoubted else { return try await fetch(layer, from: place, isDoubted: true) }
        distrust(place.name)
        return false
    }

    /// It gave wrong bytes after it had looked at them itself.
    func distrust(_ node: String) { distrusted.withLock { _ = $0.insert(node) } }

    // MARK: Without the bytes

    /// Whether a node says in which blob it has the layer, so that it need not come here.
    func isNamed(_ layer: BlobDigest, hints: [String]) async -> Bool {
        for place in witnesses(hints) where await isNamed(layer, by: place, isDoubted: false) { return true }
        return false
    }

    /// Nobody sees whether they have a layer: gossip is not enough, nor the word of who gave wrong bytes.
    func witnesses(_ hints: [String]) -> [NodePlace] {
        let believed = Set(hints).subtracting(distrusted.withLock { $0 })
        return nodes().filter { believed.contains($0.name) }
    }

    private func isNamed(_ layer: BlobDigest, by place: NodePlace, isDoubted: Bool) async -> Bool {
        let query = LayerQuery(diffIDs: [layer], isDoubted: isDoubted)
        guard let desk = try? await links.node(at: place.address).desk else { return false }
        return (try? await desk.layerBlobs(query))?.blobs.isEmpty == false
    }
}
