// The lower directories of an overlay for a chain of layers, flattened where the chain is too long for the kernel.

import Digests
import Layers
import SystemPackage

struct LayerStack {
    /// Layers of one mount, and deltas among them, which take two directories each. The kernel takes 500 directories.
    private static let (layersMax, deltasMax) = (400, 64)
    /// Layers are flattened in blocks of this many, so that a chain that grows by one does not flatten anew each time.
    private static let flattenedBlock = 200

    private let layers: LayerFolder
    private let diffIDs: [BlobDigest]
    private let deltas: [BlobDigest: DeltaLayer]
    /// The lower layers that are mounted as one: those that are too many, and those up to the last that leaves directories to
    /// the layers below. An overlay shows the uppermost one's owner and mode, whatever it knows of them.
    private let flattened: [BlobDigest]

    /// - Parameter diffIDs: bottom first.
    init(_ diffIDs: [BlobDigest], in layers: LayerFolder) throws {
        var deltas: [BlobDigest: DeltaLayer] = [:]
        for diffID in diffIDs where layers.seen[diffID] == nil { deltas[diffID] = DeltaLayer(diffID, in: layers) }
        let implying = try diffIDs.indices.dropFirst().last {
            try deltas[diffIDs[$0]] == nil && layers.known(diffIDs[$0]).hasImplied
        }
        let surplus = diffIDs.count - Self.layersMax
        let block = surplus > 0 ? (surplus / Self.flattenedBlock + 1) * Self.flattenedBlock : 0
        flattened = Array(diffIDs.prefix(max(block, implying.map { $0 + 1 } ?? 0)))
        (self.layers, self.diffIDs, self.deltas) = (layers, diffIDs, deltas)
    }

    private var withBases: [BlobDigest] { diffIDs + deltas.values.map(\.base) }

    func hold() throws -> PinHold {
        try layers.pins.hold(layers: withBases, flattened.isEmpty ? [] : [FlatLayers(flattened, in: layers).name])
    }

    /// Top first. Layers below one whose top is opaque are left out, since overlayfs does not look at that mark on a top
    /// itself. Of equal layers only the upper one counts: it says the same about every path that the lower one touches, and
    /// overlayfs refuses a directory that is named twice (ELOOP).
    func lowerPaths(_ checkpoint: @escaping Checkpoint) throws -> [FilePath] {
        try layers.pins.leaseLayers(withBases)
        var (mounted, used, isOpaque) = ([BlobDigest](), Set<BlobDigest>(), false)
        for diffID in diffIDs.dropFirst(flattened.count).reversed() where !isOpaque && used.insert(diffID).inserted {
            mounted.append(diffID)
            isOpaque = try deltas[diffID] == nil && layers.known(diffID).isOpaque
        }
        var paths = isOpaque || flattened.isEmpty ? [] : [try layers.flattened(flattened, checkpoint: checkpoint)]
        for diffID in mounted.reversed() {
            if let delta = deltas[diffID], used.count - mounted.count < Self.deltasMax, layers.contains(diffID),
                !delta.hidesEntries(of: paths), used.insert(delta.base).inserted
            {
                paths += [delta.baseFiles, delta.files]
            } else {
                paths.append(try layers.known(diffID).path)
            }
        }
        return paths.reversed()
    }
}
