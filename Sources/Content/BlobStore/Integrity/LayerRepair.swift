// Makes the files of a layer that an earlier release stored agree with its archive, once, before they are used.
import Digests
import Layers
import Linux
import SystemPackage

/// Releases up to 30c0890b composed the accents in names that they unpacked, neither packed nor unpacked ACLs, and let
/// layers inherit those of the host.
struct LayerRepair {
    /// The files of a layer in the work area. They are removed with this object unless they were moved.
    final class Unpacked {
        let files: FilePath
        fileprivate(set) var implied: Set<[UInt8]> = []

        fileprivate init(at files: FilePath) { self.files = files }

        deinit { try? TreeRemoval.remove(files) }
    }

    /// Begins the names of damaged files in a layer's folder.
    static let asidePrefix = "replaced-"

    private let layers: LayerDirectory
    private let diffID: BlobDigest
    private let folder: FilePath
    private var files: FilePath { folder.appending(LayerDirectory.filesName) }
    private var mark: LayerMark { LayerMark(in: folder) }

    init(of diffID: BlobDigest, in layers: LayerDirectory) {
        (self.layers, self.diffID, folder) = (layers, diffID, layers.folder(of: diffID))
    }

    /// Nil unless the layer has files that are still to be checked.
    private var uncheckedRecord: LayerRecord? {
        !mark.exists && layers.hasFiles(diffID) ? layers.readRecord(of: diffID) : nil
    }

    var lacksBlob: Bool { uncheckedRecord.map { $0.origin == .base && layers.storedBlobs(of: $0).isEmpty } ?? false }

    /// An unpacked layer whose blob is gone keeps its names, and stays unchecked.
    func run(_ checkpoint: @escaping Checkpoint) throws {
        guard !mark.exists, layers.form == .unpacked else { return }
        let lock = try layers.lock(diffID, checkpoint)
        defer { lock.removeFile() }
        guard let record = uncheckedRecord else { return }
        try layers.pins.leaseLayers([diffID])
        // Those releases made no listed or delta layers, so this one has lost its mark.
        guard Disk.isDirectory(files) else { return try mark.writeOutdated() }
        switch record.origin {
        case .built: try InheritedPermissions.removeACLs(below: Directory(files), checkpoint: checkpoint)
        case .base:
            try InheritedPermissions.removeInheritedACLs(below: Directory(files), checkpoint: checkpoint)
            try layers.pins.leaseBlobs(record.blobs.map(\.digest))
            guard let blob = layers.storedBlobs(of: record).last?.digest else { return }
            let reader = LayerReader(checkpoint: checkpoint)
            do {
                if try !layers.reading(blob, { try reader.findsNamesAndACLs(of: $0, in: files) }) {
                    guard let fresh = try unpack(record, checkpoint) else { return }
                    return try replaceFiles(with: fresh)
                }
            } catch let error as StoreError where error.isMissingBlob { return }
        }
        try mark.writeOutdated()
    }

    /// Gives a listed or delta layer a directory with all its files.
    func unpackInPlace(_ checkpoint: @escaping Checkpoint) throws {
        guard !Disk.isDirectory(files) else { return }
        let fresh = Unpacked(at: layers.work.temporaryPath("layer"))
        if let listed = ListedLayer(diffID, in: layers) {
            try listed.write(into: fresh.files, checkpoint: checkpoint)
        } else {
            do {
                let blob = try layers.compressed(diffID, cores: 1, checkpoint: checkpoint)
                _ = try layers.reading(blob.digest) {
                    try LayerReader(checkpoint: checkpoint).extract(from: $0, into: fresh.files, expecting: diffID)
                }
            } catch StoreError.notReproducible { throw StoreError.absentLayer(diffID) }
        }
        // The record may say that the layer is synced.
        try Directory(fresh.files).syncFileSystem()
        if try Disk.placeDirectory(fresh.files, at: files) { try mark.renew(in: layers.work) }
    }

    /// The layer counts as absent afterwards, unless it has a list. Its files may be mounted, so they stay until its folder is removed.
    func setFilesAside() throws {
        // Either part of a delta layer may be the damaged one.
        if let delta = DeltaLayer(diffID, in: layers), layers.readRecord(of: delta.base)?.origin == .built {
            try LayerRepair(of: delta.base, in: layers).setFilesAside()
        }
        for path in [folder.appending(DeltaLayer.filesName), files] where Disk.isDirectory(path) {
            try Disk.rename(path, to: folder.appending(Self.asidePrefix + Random.name()))
        }
        layers.seen[diffID] = nil
    }

    /// Nil when the store has no sound blob of the layer.
    func unpack(_ record: LayerRecord, _ checkpoint: @escaping Checkpoint) throws -> Unpacked? {
        try layers.pins.leaseBlobs(record.blobs.map(\.digest))
        guard let blob = layers.storedBlobs(of: record).last?.digest else { return nil }
        let fresh = Unpacked(at: layers.work.temporaryPath("layer"))
        do {
            fresh.implied = try layers.reading(blob) {
                try LayerReader(checkpoint: checkpoint).extract(from: $0, into: fresh.files, expecting: diffID)
            }.impliedDirectories
        } catch let error as StoreError where error.isMissingBlob { return nil }
        return fresh
    }

    /// The caller holds the layer's lock.
    func replaceFiles(with fresh: Unpacked) throws {
        try Disk.remove(folder.appending(LayerDirectory.impliedName))
        try layers.writeImplied(fresh.implied, in: folder)
        // The record may say that the layer is synced.
        try Directory(fresh.files).syncFileSystem()
        try setFilesAside()
        try Disk.rename(fresh.files, to: files)
        try mark.renew(in: layers.work)
    }
}
