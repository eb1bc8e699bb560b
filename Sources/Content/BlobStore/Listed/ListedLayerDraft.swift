// Adds a listed layer to the store: first its list, then the contents that the store lacks, and then the layer.

package import Digests
package import Layers
import Linux
import SystemPackage

/// A draft is a listed layer whose contents may still be missing. No cleaner deletes the list's contents while this
/// value lives.
package struct ListedLayerDraft {
    /// A layer is listed if it has so many entries, or so many bytes. A smaller one is cheaper as a directory.
    package static let entriesMin = 256
    package static let bytesMin = Int64(1) << 20

    private let list: LayerList
    private let contents: [BlobDigest]
    private let layers: LayerDirectory
    private let segments: [BlobDigest]
    private let hold: PinHold

    package init(_ list: LayerList, in layers: LayerDirectory) throws {
        self.list = list
        contents = list.contents
        self.layers = layers
        let parts = list.segments
        segments = parts.map { BlobDigest(of: $0) }
        hold = try layers.pins.hold(segments.map(ListSegments.item), settlingOnRelease: true)
        for (part, digest) in zip(parts, segments) { try ListSegments(of: layers).add(part, as: digest) }
        // A cleaner deletes in batches, and reads the new events before each. This waits for one that began earlier.
        try layers.events.flush()
        try layers.pins.waitForCleaners()
    }

    private static func checkpoint() throws { try Task.checkCancellation() }

    package var missingContents: [BlobDigest] { layers.blobs.missing(of: contents) }

    /// Places the layer, unless the store has that of an equal list.
    ///
    /// - Parameter supply: adds these contents to the store. It is called again for those that turn out to be damaged.
    package func finish(supply: ([BlobDigest]) throws -> Void) throws -> LayerSummary {
        // The images of one job often build the same list at the same time. Only one of them hashes its tar.
        let key = BlobDigest(of: Array("list \(segments.count) ".utf8) + segments.flatMap(\.rawBytes) + list.times)
        let turn = try FileLock.wait(layers.path.appending("list-\(key.hex).lock"), checkpoint: Self.checkpoint)
        defer { turn.removeFile() }
        if let summary = try storedLayer(for: key) { return summary }
        let summary = try place(supply: supply)
        _ = try? layers.similar.update(key) { _ in summary.diffID.description }
        return summary
    }

    /// A list decides its tar, and so the diff ID that is recorded under its key.
    private func storedLayer(for key: BlobDigest) throws -> LayerSummary? {
        guard let diffID = layers.similar.text(for: key).flatMap({ BlobDigest($0) }) else { return nil }
        try layers.pins.leaseLayers([diffID])
        guard layers.contains(diffID), let record = layers.record(of: diffID), missingContents.isEmpty else {
            return nil
        }
        return LayerSummary(
            diffID: diffID, byteCount: record.byteCount, entryCount: Int64(list.entries.count), times: .kept)
    }

    private func place(supply: ([BlobDigest]) throws -> Void) throws -> LayerSummary {
        if !missingContents.isEmpty {
            // Lists with other paths or times may have the same contents. One of their steps writes those.
            let name = String(contents.reduce(0) { $0 &+ UInt64(leading: $1.rawBytes) }, radix: 16)
            let turn = try FileLock.wait(layers.path.appending("contents-\(name).lock"), checkpoint: Self.checkpoint)
            defer { turn.removeFile() }
            try supply(missingContents)
        }
        if let summary = try finish(expecting: nil) { return summary }
        let damaged = missingContents
        try supply(damaged)
        guard let summary = try finish(expecting: nil) else {
            throw StoreError.absentBlob(missingContents.first ?? damaged.first ?? segments[0])
        }
        return summary
    }

    /// Hashes the layer's tar, and places the layer.
    ///
    /// - Parameter diffID: is given for a list from another node.
    /// - Returns: nil if contents are missing. That includes damaged ones, which are removed.
    package func finish(expecting diffID: BlobDigest?) throws -> LayerSummary? {
        defer { withExtendedLifetime(hold) {} }
        let bytesMax = diffID == nil ? .max : LayerLimits.standard.archiveBytes
        let files = LayerFiles.listed(list, try ContentFiles(in: layers.blobs.path, verifies: true, bytesMax: bytesMax))
        let writer = LayerWriter(times: .kept, checkpoint: Self.checkpoint)
        let chunks = diffID == nil ? ChunkCache(for: files, in: layers) : nil
        let summary: LayerSummary
        var made: ChunkCache.Built?
        do {
            // An output needed the blob of a similar layer, so it probably needs this one's, which costs little in this pass.
            if let chunks, let setting = chunks.expectedSetting {
                made = try chunks.compress(with: writer, as: setting, cores: setting.threads)
            }
            summary = try made?.summary ?? writer.summarize(files)
        } catch is DamagedContent {
            layers.blobs.removeDamaged(among: contents)
            return nil
        }
        if let diffID, diffID != summary.diffID {
            throw LayerError.wrongDiffID(expected: diffID, actual: summary.diffID)
        }
        let folder = layers.work.temporaryPath("layer")
        try Disk.makeDirectory(folder)
        try ListedLayer.write(segments, times: list.times, in: folder)
        try layers.adopt(folder, summary, blob: made?.blob)
        if let made { chunks?.keepIndex(of: made, isRequested: false) }
        // A cleaner that listed the store before this layer existed spares what was used since.
        try layers.pins.lease(segments.map(ListSegments.item))
        return summary
    }
}
