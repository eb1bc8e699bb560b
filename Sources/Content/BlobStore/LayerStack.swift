// Chooses the lower directories of an overlay for a chain of layers.

import Digests
import Layers
import SystemPackage

/// The stack flattens the lower end of the chain if the chain is too long for the kernel, or if a layer leaves the
/// owners and modes of directories to the layers below it.
struct LayerStack: Sendable {
    /// The most layers of one mount. The kernel accepts 500 directories.
    private static let layersMax = 400
    /// Layers are flattened in blocks of this many, so that a chain that grows by one does not flatten anew each time.
    private static let flattenedBlock = 200

    private let layers: LayerDirectory
    private let diffIDs: [BlobDigest]
    private let listed: Set<BlobDigest>
    /// The lower layers that are mounted as one directory: those beyond the limit, and all up to the last layer with
    /// implied directories. An overlay would show that layer's owner and mode for them, although its tar gives none.
    private let flattened: [BlobDigest]
    /// `lowerPaths` opens these for the listed layers, and they stay unchanged while this value lives.
    private(set) var mirrors: [BlobDigest: TreeMirror] = [:]
    /// The layers whose files are in each directory of `lowerPaths`.
    private(set) var contents: [FilePath: [BlobDigest]] = [:]
    var ctimes = MirrorCtimes.any

    /// - Parameter diffIDs: bottom first.
    init(_ diffIDs: [BlobDigest], in layers: LayerDirectory) throws {
        let listed = Set(diffIDs.filter { layers.seen[$0] == nil && ListedLayer($0, in: layers) != nil })
        let implying = try diffIDs.indices.dropFirst().last {
            try !listed.contains(diffIDs[$0]) && layers.known(diffIDs[$0]).hasImplied
        }
        let surplus = diffIDs.count - Self.layersMax
        let block = surplus > 0 ? (surplus / Self.flattenedBlock + 1) * Self.flattenedBlock : 0
        flattened = Array(diffIDs.prefix(max(block, implying.map { $0 + 1 } ?? 0)))
        self.layers = layers
        self.diffIDs = diffIDs
        self.listed = listed
    }

    /// Creates the stack of one listed layer whose files are in `mirror`.
    init(_ diffID: BlobDigest, as mirror: TreeMirror, in layers: LayerDirectory) {
        self.layers = layers
        diffIDs = [diffID]
        listed = [diffID]
        flattened = []
        mirrors = [diffID: mirror]
    }

    func hold() throws -> PinHold {
        try layers.pins.hold(layers: diffIDs, flattened.isEmpty ? [] : [FlatLayers(flattened, in: layers).name])
    }

    /// Top first. Layers below one whose top is opaque are left out, since overlayfs does not look at that mark on a top
    /// itself. Of equal layers only the upper one counts: it says the same about every path that the lower one touches, and
    /// overlayfs refuses a directory that is named twice (ELOOP).
    mutating func lowerPaths(_ checkpoint: @escaping Checkpoint) throws -> [FilePath] {
        try LayerCheck(of: layers, checkpoint: checkpoint).run(on: diffIDs)
        try layers.pins.leaseLayers(diffIDs)
        var mounted = [BlobDigest]()
        var used = Set<BlobDigest>()
        var isOpaque = false
        for diffID in diffIDs.dropFirst(flattened.count).reversed() where !isOpaque && used.insert(diffID).inserted {
            mounted.append(diffID)
            isOpaque = try !listed.contains(diffID) && layers.known(diffID).isOpaque
        }
        var paths = isOpaque || flattened.isEmpty ? [] : [try layers.flattened(flattened, checkpoint: checkpoint)]
        for path in paths { contents[path] = flattened }
        for diffID in mounted.reversed() {
            if listed.contains(diffID), mirrors[diffID] == nil, layers.contains(diffID) {
                mirrors[diffID] = try ListedLayer(diffID, in: layers)?.mirror(ctimes, checkpoint: checkpoint)
            }
            let path = try mirrors[diffID]?.files ?? layers.known(diffID).path
            paths.append(path)
            contents[path] = [diffID]
        }
        return paths.reversed()
    }
}
