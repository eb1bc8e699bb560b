// Brings the layers of releases up to 0.3.0 into the forms of version 1.
import Digests
import Glibc
import Layers
import Linux
import SystemPackage

/// No file of a layer is read unless the layer has an old form.
struct UnversionedLayers {
    let layers: LayerDirectory

    /// Other processes cannot give files their owners.
    private var mayChangeFiles: Bool { layers.form == .unpacked && geteuid() == 0 }

    func migrate() throws {
        for folder in Disk.entries(of: layers.path) {
            guard let diffID = folder.stem.flatMap({ BlobDigest(hex: $0) }), Disk.isDirectory(folder) else { continue }
            let files = folder.appending(LayerDirectory.filesName)
            let mark = StoredTree.status(folder.appending(LayerMark.name))
            if Disk.isDirectory(folder.appending("delta")), !Disk.isDirectory(files) {
                try convertDelta(diffID, at: folder)
            } else if let mark, mark.size == 0 {
                // Up to 0.3.0 the mark was empty, and its own time counted. If it stays so, the files are compared.
                _ = try? LayerMark(in: folder).renew(in: layers.work, at: mark.modified)
            } else if mark == nil, mayChangeFiles, let top = try? Directory(files) {
                // 0.1.0 wrote no marks, so `LayerCheck` compares these files. It packed no ACLs, but let files have them.
                if layers.readRecord(of: diffID)?.origin == .built { try? InheritedPermissions.removeACLs(below: top) }
                try? InheritedPermissions.removeInheritedACLs(below: top)
            }
        }
    }

    /// 0.3.0 stored some layers as a directory `delta` over the layer that the record `base` names. The old directory
    /// makes way for the new one, and stays until that is complete.
    private func convertDelta(_ diffID: BlobDigest, at folder: FilePath) throws {
        guard mayChangeFiles else {
            throw HostProblem(
                cause:
                    "the store \(layers.storeRoot) has layers of 0.3.0, which this process has no privileges to migrate",
                cure: "run `weft host cleanup --dry-run` on it as the user who built them, or choose another store")
        }
        let old = layers.path.appending(diffID.hex + "." + Random.name())
        try Disk.rename(folder, to: old)
        let scratch = layers.work.temporaryPath("delta")
        defer { try? TreeRemoval.remove(scratch) }
        do {
            try addWhole(diffID, from: old, in: scratch)
        } catch  where StoreError.isDiskFull(error) {
            // The layer may be the only copy of a `:local` image, so it waits for the next try.
            throw HostProblem(
                cause: "the store \(layers.storeRoot) must be migrated, but its disk is full",
                cure: "free space on that disk and try again, or choose another store")
        } catch  where !(error is CancellationError) {
            layers.log("the layer \(diffID) can't be migrated, and will be fetched or built again: \(error)")
        }
        // A half-removed directory would not be recognized.
        try Disk.makeDirectory(scratch)
        try Disk.rename(old, to: scratch.appending("old"))
    }

    private func addWhole(_ diffID: BlobDigest, from old: FilePath, in scratch: FilePath) throws {
        let record = SealedRecord(kind: "delta", version: 1, bytesMax: 256 << 20) { _ in }
        let name: [UInt8] = record.read(old.appending("base")) ?? []
        guard let base = BlobDigest(hex: String(decoding: name.prefix { $0 != 0 }, as: UTF8.self)) else {
            throw StoreError.absentLayer(diffID)
        }
        let merged = scratch.appending("merged")
        let whole = scratch.appending("whole")
        for directory in [scratch, merged, whole] { try Disk.makeDirectory(directory) }
        let merger = LayerMerger(into: try Directory(merged)) { try Task.checkCancellation() }
        for part in [layers.files(of: base), old.appending("delta")] { try merger.add(Directory(part)) }
        // The merged files are hard links, which steps would notice. The archive gives copies, and checks the diff ID.
        let archive = try Disk.create(scratch.appending("archive"))
        defer { try? archive.close() }
        let summary = try LayerWriter(times: .kept).writeCompressed(.directory(merged), to: archive, cores: 1).summary
        try archive.seek(offset: 0, from: .start)
        let files = whole.appending(LayerDirectory.filesName)
        _ = try LayerReader().extract(from: ByteSource(archive), into: files, expecting: diffID)
        // Lists share their contents, so the store grows about as little as with deltas.
        if try ListedDirectory(files)?.move(into: layers) == nil { try layers.adopt(whole, summary) }
        let known = String(decoding: layers.record.read(old.appending(LayerDirectory.recordName)) ?? [], as: UTF8.self)
        for blob in LayerRecord(text: known)?.blobs ?? [] { try layers.remember(blob, of: diffID) }
    }
}
