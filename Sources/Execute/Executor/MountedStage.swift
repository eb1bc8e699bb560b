// The files of a stage that a step reads, as a read-only overlay.

import BlobStore
import Digests
import Sandbox
import SystemPackage

struct MountedStage {
    let root: RootDirectory
    /// The overlay's lower directories, top first.
    let lower: [String]
    private let digests: LayerDigests

    /// It stays mounted as long as `place` lives.
    init(_ diffIDs: [BlobDigest], of layers: LayerDirectory, in place: StagePlace, for users: StepUsers?) throws {
        lower = try place.lowerPaths(of: diffIDs)
        (root, digests) = (try place.mountReadOnly(lower, for: users), LayerDigests(of: layers))
    }

    /// The files are read only if one of the tree's layers is new.
    func digest(of tree: SourceTree) throws -> BlobDigest {
        try digests.digest("source \(tree.path)", of: tree.layers.map { FilePath($0) }) {
            try tree.digest(in: root) { try Task.checkCancellation() }
        }
    }
}
