// Rebuilds the files of a stored layer that are damaged or not yet unpacked.
import Digests
import Layers
import Linux
import SystemPackage

/// Replaced files are only set aside, because a step may have them mounted.
struct LayerRepair {
    /// This owns the files of a layer in the work area. They are removed with this object unless they were moved.
    final class Unpacked {
        let files: FilePath
        fileprivate(set) var implied: Set<[UInt8]> = []

        fileprivate init(at files: FilePath) { self.files = files }

        deinit { try? TreeRemoval.remove(files) }
    }

    /// The prefix of damaged files that were set aside in a layer's directory.
    static let asidePrefix = "replaced-"

    private let layers: LayerDirectory
    private let diffID: BlobDigest
    private let folder: FilePath
    private var files: FilePath { folder.appending(LayerDirectory.filesName) }
    private var mark: LayerMark { LayerMark(in: folder) }

    init(of diffID: BlobDigest, in layers: LayerDirectory) {
        self.layers = layers
        self.diffID = diffID
        folder = layers.folder(of: diffID)
    }

    /// Gives a listed layer a directory with all its files.
    func unpackInPlace(_ checkpoint: @escaping Checkpoint) throws {
        guard !Disk.isDirectory(files) else { return }
        guard let listed = ListedLayer(diffID, in: layers) else { throw StoreError.absentLayer(diffID) }
        let fresh = Unpacked(at: layers.work.temporaryPath("layer"))
        try listed.write(into: fresh.files, checkpoint: checkpoint)
        // The files are synced first, because the record may already say that the layer is synced.
        try Directory(fresh.files).syncFileSystem()
        if try Disk.placeDirectory(fresh.files, at: files) { try mark.renew(in: layers.work) }
        layers.noteChange(of: diffID)
    }

    /// Makes the layer absent, unless it has a list. Its files may be mounted, so they stay until its directory is
    /// removed.
    func setFilesAside() throws {
        if Disk.isDirectory(files) { try Disk.rename(files, to: folder.appending(Self.asidePrefix + Random.name())) }
        layers.seen[diffID] = nil
        layers.noteChange(of: diffID)
    }

    /// Moves the files that were set aside into the directory that replaces the layer's: a step may have them mounted.
    func moveAsideFiles(to replacement: FilePath) {
        let names = ((try? Directory(folder).names()) ?? []).map { String(decoding: $0, as: UTF8.self) }
        for name in names where name.hasPrefix(Self.asidePrefix) {
            try? Disk.rename(folder.appending(name), to: replacement.appending(name))
        }
    }

    /// Returns nil if the store has no intact blob of the layer.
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
        try Disk.remove(ImpliedDirectories(in: folder).file)
        try ImpliedDirectories(in: folder).write(fresh.implied)
        // The files are synced first, because the record may already say that the layer is synced.
        try Directory(fresh.files).syncFileSystem()
        try setFilesAside()
        try Disk.rename(fresh.files, to: files)
        layers.noteChange(of: diffID)
        try mark.renew(in: layers.work)
    }
}
