// Mounts the files of a stage that a step reads.

import BlobStore
import Digests
import Sandbox
import SystemPackage

/// `MountedStage` is a read-only overlay of a stage's layers. It stays mounted until the stage that reads it ends.
struct MountedStage {
    let root: RootDirectory
    /// The overlay's lower directories, top first.
    let lower: [String]
    private let digests: LayerDigests

    /// It stays mounted as long as `place` lives.
    init(_ diffIDs: [BlobDigest], of layers: LayerDirectory, in place: StagePlace, for users: StepUsers?) throws {
        lower = try place.lowerPaths(of: diffIDs)
        root = try place.mountOverlay(lower, for: users)
        digests = LayerDigests(of: layers)
    }

    /// The files are read only if one of the tree's layers is new.
    func digest(of tree: SourceTree) throws -> BlobDigest {
        try digests.digest("source \(tree.path)", of: tree.layers.map { FilePath($0) }) {
            try tree.digest(in: root) { try Task.checkCancellation() }
        }
    }
}
