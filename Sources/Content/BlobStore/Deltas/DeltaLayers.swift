// Adds delta layers to the store, exchanges them with other nodes, and makes them whole.

package import Digests
package import Layers
import Linux
package import SystemPackage

package struct DeltaLayers {
    private let layers: LayerFolder
    private let checkpoint: Checkpoint = { try Task.checkCancellation() }

    package init(of layers: LayerFolder) { self.layers = layers }

    /// As `LayerFolder.adopt`, for a folder whose files are a delta to `base`. The caller holds `base`.
    package func adopt(_ folder: FilePath, over base: BlobDigest) throws -> LayerSummary {
        let (files, writer) = (folder.appending(LayerFolder.filesName), try writer(over: base))
        let chunks = ChunkCache(of: base, in: layers)
        // A base that was compressed has been pushed, and so will this layer be: one pass over the files does for both.
        // zstd frames shift with every insertion, so the next step would wait for most of them.
        let setting = chunks.lastSetting.flatMap { $0.format == .gzip ? $0 : nil }
        let made = try setting.map { try chunks.compress(files, with: writer, as: $0, cores: $0.threads) }
        let summary = try made?.summary ?? writer.summarize(files)
        if !summary.isEmpty { try place(folder, summary, over: base, blob: made?.blob) }
        return summary
    }

    /// The difference alone, as a blob of the store; nil for a layer that is no delta.
    package func export(_ diffID: BlobDigest) throws -> (base: BlobDigest, blob: CompressedBlob)? {
        guard let delta = DeltaLayer(diffID, in: layers) else { return nil }
        try layers.pins.leaseLayers([delta.base])
        let made = try layers.compress(delta.files, times: .kept, cores: CompressionSetting.standard.threads)
        return made.map { (delta.base, $0.blob) }
    }

    /// Adds the layer from another node's `export`. Throws unless the difference and `base` give its diff ID.
    package func add(_ blob: BlobDigest, over base: BlobDigest, expecting diffID: BlobDigest) throws {
        let (hold, folder) = (try layers.hold([base]), layers.work.temporaryPath("layer"))
        try Disk.makeDirectory(folder)
        defer { withExtendedLifetime(hold) { try? TreeRemoval.remove(folder) } }
        let files = folder.appending(LayerFolder.filesName)
        _ = try layers.reading(blob) {
            try LayerReader(checkpoint: checkpoint).extract(from: $0, into: files, expecting: nil)
        }
        let summary = try writer(over: base).summarize(files)
        guard summary.diffID == diffID else { throw LayerError.wrongDiffID(expected: diffID, actual: summary.diffID) }
        try place(folder, summary, over: base, blob: nil)
    }

    /// Gives a delta layer all its files in one directory.
    func makeWhole(_ diffID: BlobDigest) throws {
        guard DeltaLayer(diffID, in: layers) != nil else { return }
        let fresh = layers.work.temporaryPath("layer")
        defer { try? TreeRemoval.remove(fresh) }
        let blob = try layers.compressed(diffID, cores: CompressionSetting.standard.threads, checkpoint: checkpoint)
        _ = try layers.reading(blob.digest) {
            try LayerReader(checkpoint: checkpoint).extract(from: $0, into: fresh, expecting: diffID)
        }
        // The record may say that the layer is synced.
        try Directory(fresh).syncFileSystem()
        guard try Disk.placeDirectory(fresh, at: layers.files(of: diffID)) else { return }
        try LayerMark(in: layers.folder(of: diffID)).renew(in: layers.work)
    }

    private func writer(over base: BlobDigest) throws -> LayerWriter {
        LayerWriter(times: .kept, over: try layers.checkedPath(base), checkpoint: checkpoint)
    }

    private func place(_ folder: FilePath, _ summary: LayerSummary, over base: BlobDigest, blob: CompressedBlob?) throws
    {
        try DeltaLayer.mark(folder, summary, base: base)
        try layers.adopt(folder, summary, blob: blob)
        // A cleaner that listed the store before this layer existed spares what was used since.
        Disk.noteUse(layers.folder(of: base).appending(LayerFolder.recordName))
    }
}
