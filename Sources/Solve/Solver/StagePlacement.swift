// What speaks for a node when a stage is placed: bytes that it need not fetch, and whether it is the stage's home.
import Digests
import Images
import Scheduling
import Stages

/// The nodes of a build as homes: by their names and slots, as the nodes themselves see it.
struct StageHomes: Sendable {
    private var weights: [String: (id: Scheduler.NodeID, slots: Int, platforms: PlatformSupport?)] = [:]
    /// By what stages need, homes among the nodes that take them; emptied when a node changes.
    private var homes: [Platform?: (nodes: [Scheduler.NodeID], hash: RendezvousHash)] = [:]

    mutating func note(_ node: NodeArrival) {
        // The coordinator's own process has no name, and is no member.
        let name = node.name
        guard !name.isEmpty else { return }
        if let known = weights[name], known.slots == node.capacity.run, known.platforms == node.platforms { return }
        weights[name] = (node.id, node.capacity.run, node.platforms)
        homes = [:]
    }

    mutating func forget(_ node: Scheduler.NodeID) {
        weights = weights.filter { $0.value.id != node }
        homes = [:]
    }

    /// One of the native nodes; without any, one of those that emulate.
    mutating func home(of digest: StageDigest, _ needs: Platform?, _ table: PlatformTable) -> Scheduler.NodeID? {
        if homes[needs] == nil {
            let hosts = [PlatformSupport.Mode.native, .emulated].map { mode in
                weights.filter { $0.value.slots > 0 && table.mode(of: needs, on: $0.value.id) == mode }
            }
            let nodes = Array(hosts.first { !$0.isEmpty } ?? [:])
            homes[needs] = (nodes.map(\.value.id), RendezvousHash(nodes.map { (name: $0.key, weight: $0.value.slots) }))
        }
        guard let (nodes, hash) = homes[needs] else { return nil }
        return hash.index(for: digest.homeBytes).map { nodes[$0] }
    }
}

extension BuildMachine {
    mutating func home(of index: StageIndex) -> Scheduler.NodeID? {
        guard let digest = images[index.image].states[index.number].digest else { return nil }
        return homes.home(of: digest, images[index.image].stages[index.number].programPlatform, platforms)
    }

    /// Of a layer that was never made: nobody knows before it is.
    private static let likelyLayerBytes: Int64 = 16 << 20

    /// The layers that a stage looks at, but for those that a registry had before this build.
    mutating func ground(below index: StageIndex) -> InputLayers {
        guard hasOtherNodes else { return InputLayers() }
        if let known = grounds[index.image] { return known[index.number] }
        var below = [InputLayers](repeating: InputLayers(), count: images[index.image].stages.count)
        for (number, stage) in images[index.image].stages.enumerated() {
            for input in stage.inputs {
                below[number].add(below[input.number])
                below[number].add(layerGround(input))
            }
        }
        grounds[index.image] = below
        return below[index.number]
    }

    private mutating func layerGround(_ index: StageIndex) -> InputLayers {
        if let content = unpublishedContent(of: index) {
            return content.layers.reduce(into: InputLayers()) {
                $0.add(InputLayers(bytes: $1.byteCount, at: places.nodes(with: $1.diffID)))
            }
        }
        if let known = layer(of: index) {
            guard let layer = known else { return InputLayers() }
            return InputLayers(bytes: layer.byteCount, at: places.nodes(with: layer.diffID))
        }
        switch images[index.image].states[index.number].fate {
        case .reused, .given: return InputLayers()
        case .unknown, .remembered, .made, .follows:
            return InputLayers(bytes: durations.known(DurationKey.bytes(runKey(index))) ?? Self.likelyLayerBytes)
        }
    }
}

/// Layers together: how much they are, and how much of that each node has.
struct InputLayers: Sendable {
    private(set) var bytes: Int64
    private(set) var held: [Scheduler.NodeID: Int64]

    init(bytes: Int64 = 0, at nodes: Set<Scheduler.NodeID> = []) {
        self.bytes = bytes
        held = Dictionary(uniqueKeysWithValues: nodes.map { ($0, bytes) })
    }

    mutating func add(_ other: InputLayers) {
        bytes = bytes.clampedSum(other.bytes)
        held.merge(other.held) { $0.clampedSum($1) }
    }
}
