// Stores layers by diff ID, ready to be mounted.
package import Digests
import Glibc
package import Layers
import Linux
package import SystemPackage

/// Each layer is a directory with a record and, once it is unpacked, its files. A layer appears and disappears by one
/// rename, so processes that share the store never see half of one.
package struct LayerDirectory: Sendable {
    let path: FilePath
    let storeRoot: FilePath
    let form: LayerForm
    let blobs: BlobDirectory
    let work: WorkArea
    let pins: Pins
    var events: EventLog { blobs.events }
    let log: @Sendable (String) -> Void
    let record: SealedRecord
    /// Finds mirrors, earlier copies and blobs with reusable chunks by a sample of their files, and layers by their lists.
    let similar: BoundedRecords
    let seen = KnownLayers()
    let checks = CheckSchedule()
    let syncs = BackgroundSyncs()

    /// Bytes of a layer's record.
    private static let recordBytesMax = 64 << 10
    static let recordName = "layer"
    /// The subdirectory of a layer that holds its files.
    package static let filesName = "fs"

    init(
        path: FilePath, form: LayerForm, blobs: BlobDirectory, work: WorkArea, pins: Pins, similar: BoundedRecords,
        log: @escaping @Sendable (String) -> Void
    ) {
        self.form = form
        self.path = path
        self.blobs = blobs
        self.work = work
        self.pins = pins
        self.log = log
        record = SealedRecord(kind: "layer", version: 2, bytesMax: Self.recordBytesMax, log: log)
        storeRoot = path.removingLastComponent()
        self.similar = similar
    }

    /// Nil when the layer is absent, or its record damaged.
    package func record(of diffID: BlobDigest) -> LayerRecord? {
        guard let found = readRecord(of: diffID) else { return nil }
        return hasFiles(diffID) || form == .packed && !storedBlobs(of: found).isEmpty ? found : nil
    }

    func hasFiles(_ diffID: BlobDigest) -> Bool {
        Disk.isDirectory(files(of: diffID)) || ListedLayer(diffID, in: self) != nil
    }

    func readRecord(of diffID: BlobDigest) -> LayerRecord? {
        let path = folder(of: diffID)
        guard let bytes = record.read(path.appending(Self.recordName)) else { return nil }
        guard let found = LayerRecord(text: String(decoding: bytes, as: UTF8.self)) else {
            _ = record.reject(path, "it has unknown lines")
            return nil
        }
        return found
    }

    /// This is called for every layer of every stage. For a layer in `seen`, it only checks that the directory exists.
    package func contains(_ diffID: BlobDigest) -> Bool {
        if let layer = seen[diffID] {
            if Disk.isDirectory(layer.path) { return true }
            // It was evicted, and may be back as a list.
            seen[diffID] = nil
        }
        // The record is read once for both existence and safety, because another process may place the layer at any
        // moment.
        guard let record = record(of: diffID) else { return false }
        return record.isSafe || LayerCheck(of: self, checkpoint: {}).survivedReboot(diffID, record)
    }

    /// Returns whether the layer is present and no crash of the host can have lost its files.
    func isWhole(_ diffID: BlobDigest) -> Bool { record(of: diffID)?.isSafe ?? false }

    /// A cheaper `contains` for a layer that was present during the boot `boot`. Within one boot it can only have been
    /// removed.
    package func contains(_ diffID: BlobDigest, seenIn boot: String?) -> Bool {
        guard boot == Boot.current, form == .unpacked else { return contains(diffID) }
        return hasFiles(diffID)
    }

    /// The unique ID of the host's current boot, for `contains`.
    package var boot: String { Boot.current }

    /// Returns the layer's files in the form of an overlay's upper directory, which must not be written to. A listed
    /// layer is unpacked first.
    package func path(_ diffID: BlobDigest) throws -> FilePath {
        guard contains(diffID), form == .unpacked || hasFiles(diffID) else { throw StoreError.absentLayer(diffID) }
        try LayerRepair(of: diffID, in: self).unpackInPlace { try Task.checkCancellation() }
        return files(of: diffID)
    }

    /// Returns the layer's files like `path`, after a `LayerCheck`.
    package func checkedPath(_ diffID: BlobDigest) throws -> FilePath {
        try pins.leaseLayers([diffID])
        try LayerCheck(of: self).run(on: [diffID])
        return try known(diffID).path
    }

    /// Moves `folder` into the store as a layer, or removes it if the layer exists. It must hold only a list, or under
    /// `filesName` the upper directory that `summary` describes. It must be on the store's file system and must not be
    /// mounted.
    @discardableResult
    package func adopt(
        _ folder: FilePath, _ summary: LayerSummary, blob: CompressedBlob? = nil
    ) throws -> FilePath {
        do {
            let known = LayerRecord(
                origin: .built, times: summary.times, byteCount: summary.byteCount, blobs: blob.map { [$0] } ?? [],
                unsyncedIn: Boot.current)
            return try place(folder, known, as: summary.diffID)
        } catch {
            try? TreeRemoval.remove(folder)
            throw error
        }
    }

    /// Renames a finished directory into place. The loser of a race removes its own.
    func place(_ temporary: FilePath, _ known: LayerRecord, as diffID: BlobDigest) throws -> FilePath {
        let sealed = try record.sealed(Array(known.text.utf8))
        try Disk.write(sealed, to: temporary.appending(Self.recordName))
        try LayerMark(in: temporary).write()
        let target = folder(of: diffID)
        try pins.leaseLayers([diffID])
        while try !Disk.placeDirectory(temporary, at: target) {
            let standing = identity(of: diffID)
            if contains(diffID) {
                try TreeRemoval.remove(temporary)
                break
            }
            // The directory in the way holds a damaged layer.
            LayerRepair(of: diffID, in: self).moveAsideFiles(to: temporary)
            try remove(diffID, ifStill: standing)
        }
        noteChange(of: diffID)
        return target.appending(Self.filesName)
    }

    func noteChange(of diffID: BlobDigest) { events.note(.changed, [.layer(diffID)]) }

    /// Callers that change a record concurrently without the layer's lock may lose one of the changes.
    func change(_ diffID: BlobDigest, _ body: (inout LayerRecord) -> Void) throws {
        guard var known = record(of: diffID) else { return }
        body(&known)
        try Disk.replace(
            folder(of: diffID).appending(Self.recordName), with: record.sealed(Array(known.text.utf8)),
            draft: work.temporaryPath("record"))
        noteChange(of: diffID)
    }

    /// Removes the layer, which must not be mounted. It is not an error if it is absent.
    package func remove(_ diffID: BlobDigest) throws { try remove(diffID, ifStill: identity(of: diffID)) }

    /// Returns the inode of the layer's directory, which changes when the layer is replaced.
    func identity(of diffID: BlobDigest) -> UInt64? { Disk.status(folder(of: diffID)).map { UInt64($0.st_ino) } }

    /// Removes the layer only if its `identity` is still `found`, so that a replacement of a damaged layer survives.
    func remove(_ diffID: BlobDigest, ifStill found: UInt64?) throws {
        guard let found, identity(of: diffID) == found else { return }
        let temporary = work.temporaryPath("removed")
        do {
            try Disk.rename(folder(of: diffID), to: temporary)
        } catch StoreError.system(_, _, .noSuchFileOrDirectory) { return }
        seen[diffID] = nil
        noteChange(of: diffID)
        try TreeRemoval.remove(temporary)
    }

    /// A layer with what a mount must know of it; its record is cached.
    func known(_ diffID: BlobDigest) throws -> KnownLayers.Layer {
        if let layer = seen[diffID] { return layer }
        let path = try path(diffID)
        let layer = KnownLayers.Layer(
            path: path, isOpaque: try Directory(path).file().isOpaque,
            hasImplied: try !ImpliedDirectories(in: folder(of: diffID)).read().isEmpty)
        seen[diffID] = layer
        return layer
    }

    func lock(_ diffID: BlobDigest, _ checkpoint: Checkpoint) throws -> FileLock {
        try FileLock.wait(path.appending(diffID.hex + ".lock"), checkpoint: checkpoint)
    }

    func folder(of diffID: BlobDigest) -> FilePath { path.appending(diffID.hex) }

    /// For a listed layer, this directory exists only after a call of `path`.
    func files(of diffID: BlobDigest) -> FilePath { folder(of: diffID).appending(Self.filesName) }
}
