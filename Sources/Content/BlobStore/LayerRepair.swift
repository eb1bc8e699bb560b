// Makes the files of a layer that an earlier release stored agree with its archive, once, before they are used.
import Digests
import Layers
import Linux
import SystemPackage

/// Releases up to 30c0890b composed the accents in names that they unpacked, neither packed nor unpacked ACLs, and let
/// layers inherit those of the host.
struct LayerRepair {
    private let layers: LayerFolder
    private let diffID: BlobDigest
    private let folder: FilePath
    private var files: FilePath { folder.appending(LayerFolder.filesName) }

    /// An empty file beside the record, since those releases reject a record with a line that they do not know.
    private static let markName = "exact"

    init(of diffID: BlobDigest, in layers: LayerFolder) {
        (self.layers, self.diffID, folder) = (layers, diffID, layers.folder(of: diffID))
    }

    static func markExact(_ folder: FilePath) throws { try Disk.write([], to: folder.appending(markName)) }

    /// Whether no file was changed since the layer was stored. Unlike the record, the mark is written only once.
    var isUnchanged: Bool { StoredTree.isUnchanged(files, since: folder.appending(Self.markName)) }

    /// Nil unless the layer has files that are still to be checked.
    private var uncheckedRecord: LayerRecord? {
        Disk.status(of: Self.markName, in: folder) == nil && layers.hasFiles(diffID)
            ? layers.readRecord(of: diffID) : nil
    }

    var lacksBlob: Bool { uncheckedRecord.map { $0.origin == .base && layers.storedBlobs(of: $0).isEmpty } ?? false }

    /// An unpacked layer whose blob is gone keeps its names, and stays unchecked.
    func run(_ checkpoint: @escaping Checkpoint) throws {
        guard Disk.status(of: Self.markName, in: folder) == nil, layers.form == .unpacked else { return }
        let lock = try layers.lock(diffID, checkpoint)
        defer { lock.removeFile() }
        guard let record = uncheckedRecord else { return }
        try layers.pins.leaseLayers([diffID])
        switch record.origin {
        case .built: try InheritedPermissions.removeACLs(below: Directory(files), checkpoint: checkpoint)
        case .base:
            try InheritedPermissions.removeInheritedACLs(below: Directory(files), checkpoint: checkpoint)
            try layers.pins.leaseBlobs(record.blobs.map(\.digest))
            guard let blob = layers.storedBlobs(of: record).last?.digest else { return }
            let reader = LayerReader(checkpoint: checkpoint)
            do {
                if try !layers.reading(blob, { try reader.findsNamesAndACLs(of: $0, in: files) }) {
                    try unpackAgain(blob, with: reader)
                }
            } catch let error as StoreError where error.isMissingBlob { return }
        }
        try Self.markExact(folder)
    }

    /// The layer counts as absent afterwards. Its files may be mounted, so they stay until its folder is removed.
    func setFilesAside() throws {
        // Either part of a delta layer may be the damaged one.
        if let delta = DeltaLayer(diffID, in: layers), layers.readRecord(of: delta.base)?.origin == .built {
            try LayerRepair(of: delta.base, in: layers).setFilesAside()
        }
        for path in [folder.appending(DeltaLayer.filesName), files] where Disk.isDirectory(path) {
            try Disk.rename(path, to: folder.appending("replaced-\(Random.name())"))
        }
        layers.seen[diffID] = nil
    }

    private func unpackAgain(_ blob: BlobDigest, with reader: LayerReader) throws {
        let fresh = layers.work.temporaryPath("layer")
        defer { try? TreeRemoval.remove(fresh) }
        let layer = try layers.reading(blob) { try reader.extract(from: $0, into: fresh, expecting: diffID) }
        try Disk.remove(folder.appending(LayerFolder.impliedName))
        try layers.writeImplied(layer.impliedDirectories, in: folder)
        // The record may say that the layer is synced.
        try Directory(fresh).syncFileSystem()
        try setFilesAside()
        try Disk.rename(fresh, to: files)
    }
}
