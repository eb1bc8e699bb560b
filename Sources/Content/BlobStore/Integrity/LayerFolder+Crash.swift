// Layers after a crash of the host: one that was not synced is hashed before its first use.
package import Digests
import Layers
import Linux
import SystemPackage

extension LayerRecord {
    /// No crash of the host since can have lost files of it.
    var isSafe: Bool { unsyncedIn.map { $0 == Boot.current } ?? true }
}

extension LayerDirectory {
    /// Puts the layers' files on the disk, all with one call. A layer that was unpacked needs it: another program's tar
    /// can't be made again from its files, so they can't be verified after a crash.
    package func sync(_ diffIDs: [BlobDigest]) throws {
        let unsynced = diffIDs.filter { record(of: $0)?.unsyncedIn == Boot.current }
        guard !unsynced.isEmpty else { return }
        try Directory(path).syncFileSystem()
        for diffID in unsynced { try change(diffID) { $0.unsyncedIn = nil } }
    }

    /// The same without waiting; `Store.close` waits. After a failure the layers stay marked as not synced.
    package func syncInBackground(_ diffIDs: [BlobDigest]) {
        syncs.start(diffIDs) { diffIDs in
            do { try sync(diffIDs) } catch { log("unpacked layers can't be synced to the disk: \(error)") }
        }
    }

    /// Whether a layer that was not synced before the host was started again is whole. It is read once, and must give its
    /// bytes again, as those that weft made do: what was read after a restart is on the disk. Any other is removed.
    func survived(_ diffID: BlobDigest, _ known: LayerRecord) -> Bool {
        let folder = identity(of: diffID)
        do {
            guard try LayerCheck(of: self, checkpoint: {}).givesDiffID(diffID, known) else {
                log(
                    "the layer \(diffID) may have been corrupted by the last shutdown of this host: it will be "
                        + "fetched or built again")
                try? remove(diffID, ifStill: folder)
                return false
            }
        } catch {
            // Not removed: perhaps it was this process that could not open more files.
            log("the layer \(diffID), created before this host rebooted, can't be read: \(error)")
            return false
        }
        // Not under the layer's lock, which the caller may hold: at worst a blob's name is forgotten. On a full disk the
        // layer is read again at the next look.
        try? change(diffID) { $0.unsyncedIn = nil }
        // A `StoreWatch` sees no change inside the layer's folder.
        Disk.noteUse(path.appending(diffID.hex))
        return true
    }
}
