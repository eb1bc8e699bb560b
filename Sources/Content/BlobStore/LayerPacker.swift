// Builds the blob of a stored layer from its files.

import Digests
import Layers

/// The packer returns a blob only if the files still give the layer's diff ID. Otherwise it throws.
struct LayerPacker {
    private let diffID: BlobDigest
    private let record: LayerRecord
    private let layers: LayerDirectory
    private let checkpoint: Checkpoint

    init(of diffID: BlobDigest, _ record: LayerRecord, in layers: LayerDirectory, checkpoint: @escaping Checkpoint) {
        self.diffID = diffID
        self.record = record
        self.layers = layers
        self.checkpoint = checkpoint
    }

    func blob(as setting: CompressionSetting, cores: Int) throws -> CompressedBlob {
        let writer = LayerWriter(times: record.times, checkpoint: checkpoint)
        func compress(_ files: LayerFiles) throws -> ChunkCache.Built {
            try ChunkCache(for: files, in: layers).compress(with: writer, as: setting, cores: cores, expecting: diffID)
        }
        if let listed = ListedLayer(diffID, in: layers) {
            let list = try listed.list()
            func attempt() throws -> CompressedBlob? {
                do {
                    let made = try compress(.listed(list, ContentFiles(in: layers.blobs.path, verifies: false)))
                    return made.summary.diffID == diffID ? made.blob : nil
                } catch is DamagedContent { return nil }
            }
            if let blob = try attempt() { return blob }
            guard try listed.restoreContents(of: list), let blob = try attempt() else { throw listed.discard(list) }
            return blob
        }
        guard layers.contains(diffID), layers.hasFiles(diffID) else { throw StoreError.absentLayer(diffID) }
        let made = try compress(.directory(layers.files(of: diffID)))
        guard made.summary.diffID != diffID else { return made.blob }
        // The files are damaged. A built layer's step must run again.
        if record.origin == .built {
            try? LayerRepair(of: diffID, in: layers).setFilesAside()
        } else {
            try? LayerCheck(of: layers).runNow(on: diffID)
        }
        throw StoreError.notReproducible(expected: diffID, actual: made.summary.diffID)
    }
}
