// Finds unpacked layers whose files were changed by another program or lost in a crash.
package import Digests
package import Layers
import Linux
import SystemPackage

/// The check unpacks a damaged layer again or makes it absent. A changed ctime is only a reason to compare the
/// contents, since a copy of the store has changed ctimes too.
package struct LayerCheck {
    private let layers: LayerDirectory
    private let checkpoint: Checkpoint

    package init(of layers: LayerDirectory, checkpoint: @escaping Checkpoint = { try Task.checkCancellation() }) {
        self.layers = layers
        self.checkpoint = checkpoint
    }

    /// Checks the layers that are due. Afterwards each of them is intact or absent.
    package func run(on diffIDs: [BlobDigest]) throws {
        guard layers.form == .unpacked else { return try runOnPacked(diffIDs) }
        for diffID in layers.checks.due(among: diffIDs) { try runNow(on: diffID) }
    }

    /// Verifies the layers' blobs in a store of packed layers, and does nothing in any other.
    package func runOnPacked(_ diffIDs: [BlobDigest]) throws {
        guard layers.form == .packed else { return }
        for blob in diffIDs.flatMap(layers.packedBlobs) { _ = try layers.blobs.verifiedSize(blob.digest) }
    }

    /// Checks one layer, however recent its last check is.
    func runNow(on diffID: BlobDigest) throws {
        guard Disk.isDirectory(layers.files(of: diffID)) else {
            // Another process may have set them aside. A listed layer has none, and is verified when it is read.
            layers.seen[diffID] = nil
            return
        }
        let mark = LayerMark(in: layers.folder(of: diffID))
        if layers.checks.run(diffID, { mark.covers(layers.files(of: diffID)) }) { return }
        try compareContents(of: diffID, renewing: mark)
    }

    private func compareContents(of diffID: BlobDigest, renewing mark: LayerMark) throws {
        let lock = try layers.lock(diffID, checkpoint)
        defer { lock.removeFile() }
        // The last holder of the lock may have repaired the layer, or set its files aside.
        let files = layers.files(of: diffID)
        guard let record = layers.record(of: diffID), Disk.isDirectory(files), !mark.covers(files) else { return }
        try layers.pins.leaseLayers([diffID])
        let repair = LayerRepair(of: diffID, in: layers)
        var fresh: LayerRepair.Unpacked?
        let isRight = try mark.renew(in: layers.work) {
            if record.origin == .built, try givesDiffID(diffID, record) { return true }
            fresh = try repair.unpack(record, checkpoint)
            guard let fresh else { return try record.origin == .base && givesDiffID(diffID, record) }
            return try fresh.implied == ImpliedDirectories(in: layers.folder(of: diffID)).read()
                && haveSameFiles(fresh.files, files)
        }
        guard !isRight else { return }
        let cure = fresh == nil ? "will be fetched or built again" : "is unpacked again"
        layers.log("another program has changed the files of the layer \(diffID) in the store: it \(cure)")
        if let fresh { try repair.replaceFiles(with: fresh) } else { try repair.setFilesAside() }
    }

    /// Makes a fetched layer absent if neither a stored blob nor its files give its tar. A build then fetches it again.
    package func setAsideUnlessExportable(_ diffID: BlobDigest) throws {
        guard let record = layers.record(of: diffID), record.origin == .base, layers.hasFiles(diffID),
            try record.blobs.allSatisfy({ try layers.blobs.verifiedSize($0.digest) == nil }),
            try !givesDiffID(diffID, record)
        else { return }
        try LayerRepair(of: diffID, in: layers).setFilesAside()
    }

    /// Returns whether a layer that was not synced before the last reboot is intact. Its files must give its diff ID,
    /// as those of a layer that weft built do; otherwise the layer is removed. One check is enough, because what is
    /// read after a reboot is on the disk.
    func survivedReboot(_ diffID: BlobDigest, _ known: LayerRecord) -> Bool {
        let folder = layers.identity(of: diffID)
        do {
            guard try givesDiffID(diffID, known) else {
                layers.log(
                    "the layer \(diffID) may have been corrupted by the last shutdown of this host: it will be "
                        + "fetched or built again")
                try? layers.remove(diffID, ifStill: folder)
                return false
            }
        } catch {
            // The layer is kept, because the error may be this process's own, such as too many open files.
            layers.log("the layer \(diffID), created before this host rebooted, can't be read: \(error)")
            return false
        }
        // The layer's lock is not taken, because the caller may hold it. At worst the record loses a blob's digest. If
        // the disk is full, the layer is checked again next time.
        try? layers.change(diffID) { $0.unsyncedIn = nil }
        return true
    }

    /// Packs the layer's files, and compares the hash of that tar.
    private func givesDiffID(_ diffID: BlobDigest, _ record: LayerRecord) throws -> Bool {
        let files = layers.files(of: diffID)
        if !Disk.isDirectory(files), let listed = ListedLayer(diffID, in: layers) {
            do { return try listed.digest(times: record.times, checkpoint: checkpoint) == diffID } catch StoreError
                .absentLayer
            { return false }
        }
        return try digest(of: files, times: record.times) == diffID
    }

    /// Times are ignored, because implied directories have the time at which they were unpacked.
    private func haveSameFiles(_ fresh: FilePath, _ stored: FilePath) throws -> Bool {
        guard let right = try digest(of: fresh, times: .fixed(0)) else { return false }
        return try digest(of: stored, times: .fixed(0)) == right
    }

    /// Nil for files that no layer can hold.
    private func digest(of files: FilePath, times: LayerTimes) throws -> BlobDigest? {
        do {
            return try LayerWriter(times: times, checkpoint: checkpoint).summarize(files).diffID
        } catch LayerError.unfit, LayerError.exceeded { return nil }
    }
}
