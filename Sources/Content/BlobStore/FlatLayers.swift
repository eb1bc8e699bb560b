// Merges the lower end of a chain of layers into one cached directory.
import Digests
import Glibc
import Layers
import Linux
import SystemPackage

/// The merged files are hard links to those of the layers. The directory is not synced, so it is merged again after a
/// reboot, and also after a repair of one of its layers.
struct FlatLayers {
    static let prefix = "flat-"
    static let bootName = "boot"
    /// This file lists the merged layers, so that a cleaner knows what the directory needs.
    static let partsName = "layers"
    /// The size limit of that file, which suffices for the longest chain.
    static let partsBytesMax = 1 << 20
    /// This file holds `sources`, and its time is the end of the merge.
    private static let sourcesName = "sources"
    private static let bootBytesMax = 64

    private let layers: LayerDirectory
    private let diffIDs: [BlobDigest]
    /// The hash of the chain ID, which names the directory.
    private let digest: BlobDigest

    /// - Parameter diffIDs: bottom first.
    init(_ diffIDs: [BlobDigest], in layers: LayerDirectory) {
        self.layers = layers
        self.diffIDs = diffIDs
        digest = BlobDigest(of: Array((BlobDigest.chain(diffIDs)?.hex ?? "").utf8))
    }

    var name: ItemName { ItemName(.flattened, Self.prefix + digest.hex) }

    private var folder: FilePath { layers.path.appending(name.text) }

    /// The inodes of the layers' directories, which a repair changes.
    private var sources: [UInt8] {
        Array(diffIDs.map { "\(Disk.status(layers.files(of: $0))?.st_ino ?? 0)" }.joined(separator: "\n").utf8)
    }

    /// The directory is not synced, so it is merged again after a reboot.
    private var isOfThisBoot: Bool {
        (try? Disk.read(folder.appending(Self.bootName), atMost: Self.bootBytesMax)) == Array(Boot.current.utf8)
    }

    /// Files are not checked here. They are shared with the layers, whose own check finds writes to them.
    private var isSound: Bool {
        guard isOfThisBoot else { return false }
        let record = folder.appending(Self.sourcesName)
        let files = folder.appending(LayerDirectory.filesName)
        return layers.checks.due(among: [digest]).isEmpty
            || layers.checks.run(digest) {
                (try? Disk.read(record, atMost: Self.partsBytesMax)) == sources
                    && StoredTree.isUnchanged(files, since: record, skipsFiles: true)
            }
    }

    /// Merges the layers unless that is done.
    func files(_ checkpoint: @escaping Checkpoint) throws -> FilePath {
        let files = folder.appending(LayerDirectory.filesName)
        try layers.pins.lease([name])
        if isSound { return files }
        let lock = try FileLock.wait(layers.path.appending(name.text + ".lock"), checkpoint: checkpoint)
        defer { lock.removeFile() }
        if isSound { return files }
        if !isOfThisBoot { try TreeRemoval.remove(folder) }
        let draft = layers.work.temporaryPath("flat")
        defer { try? TreeRemoval.remove(draft) }
        try merge(into: draft, checkpoint)
        // A running step may have the damaged one mounted.
        if Disk.isDirectory(folder) { try Disk.rename(folder, to: draft.appending(LayerRepair.asidePrefix + "flat")) }
        try Disk.rename(draft, to: folder)
        layers.events.note(.changed, [name])
        return files
    }

    private func merge(into draft: FilePath, _ checkpoint: @escaping Checkpoint) throws {
        let files = draft.appending(LayerDirectory.filesName)
        for directory in [draft, files] { try Disk.makeDirectory(directory) }
        let merger = LayerMerger(into: try Directory(files), checkpoint)
        for diffID in diffIDs {
            try LayerCheck(of: layers, checkpoint: checkpoint).runNow(on: diffID)
            let source = try Directory(layers.path(diffID))
            // A new link changes a file's ctime. A check that sees that waits for the lock, and then finds the mark renewed.
            let lock = try layers.lock(diffID, checkpoint)
            defer { lock.removeFile() }
            try merger.add(source, implied: ImpliedDirectories(in: layers.folder(of: diffID)).read())
            try LayerMark(in: layers.folder(of: diffID)).renew(in: layers.work)
        }
        try Disk.write(Array(Boot.current.utf8), to: draft.appending(Self.bootName))
        try Disk.write(Array(diffIDs.map(\.hex).joined(separator: "\n").utf8), to: draft.appending(Self.partsName))
        try Disk.write(sources, to: draft.appending(Self.sourcesName))
    }
}
