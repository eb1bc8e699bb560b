// Syncs layers to the disk, so that they need no check after a crash of the host.
package import Digests
import Layers
import Linux
import SystemPackage

extension LayerRecord {
    /// True if the layer is synced or was written during this boot, so that no crash can have lost its files.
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

    /// Syncs the layers without waiting, which `Store.close` does. After a failure they stay marked as not synced.
    package func syncInBackground(_ diffIDs: [BlobDigest]) {
        syncs.start(diffIDs) { diffIDs in
            do { try sync(diffIDs) } catch { log("unpacked layers can't be synced to the disk: \(error)") }
        }
    }
}
