// Finds unpacked layers whose files another program has changed, and unpacks them again or sets them aside.
package import Digests
package import Layers
import Linux
import SystemPackage

/// Changed ctimes only raise the suspicion, since a copy of the store has them too. The contents decide.
package struct LayerCheck {
    private let layers: LayerFolder
    private let checkpoint: Checkpoint

    package init(of layers: LayerFolder, checkpoint: @escaping Checkpoint = { try Task.checkCancellation() }) {
        (self.layers, self.checkpoint) = (layers, checkpoint)
    }

    /// Afterwards each of the layers is right or absent.
    ///
    /// - Parameter areBuilt: weft made them, on any host, so their files must give their diff IDs.
    package func run(on diffIDs: [BlobDigest], areBuilt: Bool = false) throws {
        guard layers.form == .unpacked else { return }
        for diffID in layers.checks.due(among: diffIDs) { try runNow(on: diffID, isBuilt: areBuilt) }
    }

    /// The same for one layer, however recent its last check is.
    func runNow(on diffID: BlobDigest, isBuilt: Bool = false) throws {
        if let delta = DeltaLayer(diffID, in: layers) { try run(on: [delta.base], areBuilt: true) }
        guard layers.hasFiles(diffID) else {
            // Another process may have set them aside.
            layers.seen[diffID] = nil
            return
        }
        let (repair, mark) = (LayerRepair(of: diffID, in: layers), LayerMark(in: layers.folder(of: diffID)))
        try repair.run(checkpoint)
        // A base layer of an early release whose blob is gone can't be compared with anything.
        guard isBuilt || mark.exists, !layers.checks.run(diffID, { mark.covers(files(of: diffID)) }) else { return }
        let lock = try layers.lock(diffID, checkpoint)
        defer { lock.removeFile() }
        guard let record = layers.record(of: diffID), !mark.covers(files(of: diffID)) else { return }
        try layers.pins.leaseLayers([diffID])
        var fresh: LayerRepair.Unpacked?
        let isRight = try mark.renew(in: layers.work) {
            if record.origin == .built, try givesDiffID(diffID, record) { return true }
            fresh = DeltaLayer(diffID, in: layers) == nil ? try repair.unpack(record, checkpoint) : nil
            guard let fresh else { return try record.origin == .base && givesDiffID(diffID, record) }
            return try fresh.implied == layers.implied(diffID) && haveSameFiles(fresh.files, files(of: diffID))
        }
        guard !isRight else { return }
        let cure = fresh == nil ? "will be fetched or built again" : "is unpacked again"
        layers.log("another program has changed the files of the layer \(diffID) in the store: it \(cure)")
        if let fresh { try repair.replaceFiles(with: fresh) } else { try repair.setFilesAside() }
    }

    /// The layer counts as absent afterwards.
    package func setAside(_ diffID: BlobDigest) throws { try LayerRepair(of: diffID, in: layers).setFilesAside() }

    private func files(of diffID: BlobDigest) -> FilePath {
        DeltaLayer(diffID, in: layers)?.files ?? layers.files(of: diffID)
    }

    private func givesDiffID(_ diffID: BlobDigest, _ record: LayerRecord) throws -> Bool {
        let base = DeltaLayer(diffID, in: layers)?.baseFiles
        return try digest(of: files(of: diffID), times: record.times, over: base) == diffID
    }

    /// Without times: implied directories have that of the unpacking.
    private func haveSameFiles(_ fresh: FilePath, _ stored: FilePath) throws -> Bool {
        guard let right = try digest(of: fresh, times: .fixed(0)) else { return false }
        return try digest(of: stored, times: .fixed(0)) == right
    }

    /// Nil for files that no layer can hold.
    private func digest(of files: FilePath, times: LayerTimes, over base: FilePath? = nil) throws -> BlobDigest? {
        do {
            return try LayerWriter(times: times, over: base, checkpoint: checkpoint).summarize(files).diffID
        } catch LayerError.unfit, LayerError.exceeded { return nil }
    }
}
