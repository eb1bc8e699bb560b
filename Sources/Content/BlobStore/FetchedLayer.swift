// Adds a layer to the store from a blob that claims to hold it.
import Digests
import Layers
import Linux
import SystemPackage

/// The blob is untrusted input: the layer is placed only after the blob's tar has been hashed to `diffID`.
struct FetchedLayer {
    let blob: BlobDigest
    let diffID: BlobDigest
    let layers: LayerDirectory
    let checkpoint: Checkpoint

    /// Unpacks the blob under the layer's lock and returns the directory. It returns nil if the store has the layer.
    func unpack(_ limits: LayerLimits) throws -> FilePath? {
        if layers.contains(diffID) { return nil }
        if let problem = Kernel.openat2Problem { throw problem }
        let lock = try layers.lock(diffID, checkpoint)
        defer { lock.removeFile() }
        if layers.contains(diffID) { return nil }
        let temporary = layers.work.temporaryPath("layer")
        try Disk.makeDirectory(temporary)
        do {
            let reader = LayerReader(limits: limits, checkpoint: checkpoint)
            let layer = try layers.reading(blob) {
                try reader.extract(from: $0, into: temporary.appending(LayerDirectory.filesName), expecting: diffID)
            }
            try ImpliedDirectories(in: temporary).write(layer.impliedDirectories)
            return try layers.place(temporary, record(byteCount: layer.byteCount, unsyncedIn: Boot.current), as: diffID)
        } catch {
            try? TreeRemoval.remove(temporary)
            throw error
        }
    }

    /// Adds the layer in packed form: as a record that names the blob.
    func addRecord() throws {
        let layer = try layers.reading(blob) { try LayerReader(checkpoint: checkpoint).measure($0) }
        guard layer.diffID == diffID else { throw LayerError.wrongDiffID(expected: diffID, actual: layer.diffID) }
        // A blob is checked against its digest whenever it is used, so a crash of the host needs no mark here.
        let known = record(byteCount: layer.byteCount, unsyncedIn: nil)
        let temporary = layers.work.temporaryPath("layer")
        try Disk.makeDirectory(temporary)
        _ = try layers.place(temporary, known, as: diffID)
    }

    private func record(byteCount: Int64, unsyncedIn boot: String?) -> LayerRecord {
        LayerRecord(
            origin: .base, times: .kept, byteCount: byteCount,
            blobs: layers.blobs.size(blob).map { [CompressedBlob(digest: blob, byteCount: $0)] } ?? [], unsyncedIn: boot
        )
    }
}
