// Unpacked layers by diff id, ready to be mounted.
package import Digests
import Glibc
package import Layers
import Linux
package import SystemPackage

package struct LayerDirectory: Sendable {
    let path: FilePath
    let storeRoot: FilePath
    let form: LayerForm
    let blobs: BlobDirectory
    let work: WorkArea
    let pins: Pins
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
    /// What a layer's folder calls the directory with its files.
    package static let filesName = "fs"
    static let impliedName = "implied"
    /// Bytes of all names of directories that a layer does not describe.
    private static let impliedBytesMax = 64 << 20

    init(
        path: FilePath, form: LayerForm, blobs: BlobDirectory, work: WorkArea, pins: Pins,
        log: @escaping @Sendable (String) -> Void
    ) {
        self.form = form
        (self.path, self.blobs, self.work, self.pins, self.log) = (path, blobs, work, pins, log)
        record = SealedRecord(kind: "layer", version: 2, bytesMax: Self.recordBytesMax, log: log)
        storeRoot = path.removingLastComponent()
        similar = BoundedRecords(path: storeRoot.appending("similar-trees"), kind: "similar", work: work, log: log)
    }

    /// Nil when the layer is absent, or its record damaged.
    package func record(of diffID: BlobDigest) -> LayerRecord? {
        guard let found = readRecord(of: diffID) else { return nil }
        return hasFiles(diffID) || form == .packed && !storedBlobs(of: found).isEmpty ? found : nil
    }

    func hasFiles(_ diffID: BlobDigest) -> Bool {
        Disk.isDirectory(files(of: diffID)) || ListedLayer(diffID, in: self) != nil
            || DeltaLayer(diffID, in: self) != nil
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

    /// Asked for every layer of every stage: of a layer whose record was read only the directory is looked for.
    package func contains(_ diffID: BlobDigest) -> Bool {
        if let layer = seen[diffID] {
            if Disk.isDirectory(layer.path) { return true }
            // It was evicted, and may be back as a list.
            seen[diffID] = nil
        }
        // One look for both questions: another process may place the layer at any moment.
        guard let record = record(of: diffID) else { return false }
        if let delta = DeltaLayer(diffID, in: self), !contains(delta.base) { return false }
        return record.isSafe || survived(diffID, record)
    }

    /// Whether it is here without doubt: not one whose files a crash of the host may have lost.
    func isWhole(_ diffID: BlobDigest) -> Bool { record(of: diffID)?.isSafe ?? false }

    /// As `contains`, of a layer that was contained during the boot `boot` of the host: within a boot it can only have
    /// been taken away.
    package func contains(_ diffID: BlobDigest, seenIn boot: String?) -> Bool {
        guard boot == Boot.current, form == .unpacked else { return contains(diffID) }
        return hasFiles(diffID)
    }

    /// Names the boot of the host for `contains`; two are never named alike.
    package var boot: String { Boot.current }

    /// The directory in the form of an overlay's upper one. Nobody writes into it. A listed or delta layer is unpacked for it.
    package func path(_ diffID: BlobDigest) throws -> FilePath {
        guard contains(diffID), form == .unpacked || hasFiles(diffID) else { throw StoreError.absentLayer(diffID) }
        try LayerRepair(of: diffID, in: self).unpackInPlace { try Task.checkCancellation() }
        return files(of: diffID)
    }

    /// The same after `LayerCheck`.
    package func checkedPath(_ diffID: BlobDigest) throws -> FilePath {
        try pins.leaseLayers([diffID])
        try LayerCheck(of: self).run(on: [diffID])
        return try known(diffID).path
    }

    /// Takes over `folder` by renaming it. It holds nothing but a list, or the upper directory that `summary` was made of
    /// under `filesName`; it must lie on the store's file system, and nothing may have the directory mounted. Where the layer
    /// exists already, the folder is removed.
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

    /// Gives a finished folder its name; the loser of a race removes its own.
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
            // Only a damaged one stands there.
            keepFilesAside(of: diffID, in: temporary)
            try remove(diffID, ifStill: standing)
        }
        return target.appending(Self.filesName)
    }

    /// A running step may have them mounted.
    private func keepFilesAside(of diffID: BlobDigest, in temporary: FilePath) {
        let names = ((try? Directory(folder(of: diffID)).names()) ?? []).map { String(decoding: $0, as: UTF8.self) }
        for name in names where name.hasPrefix(LayerRepair.asidePrefix) {
            try? Disk.rename(folder(of: diffID).appending(name), to: temporary.appending(name))
        }
    }

    /// Two that change a record at the same time without the layer's lock: one of the changes is lost.
    func change(_ diffID: BlobDigest, _ body: (inout LayerRecord) -> Void) throws {
        guard var known = record(of: diffID) else { return }
        body(&known)
        try Disk.replace(
            folder(of: diffID).appending(Self.recordName), with: record.sealed(Array(known.text.utf8)),
            draft: work.temporaryPath("record"))
    }

    /// Moves the layer away and removes it; nothing there is no error. Nobody may have it mounted.
    package func remove(_ diffID: BlobDigest) throws { try remove(diffID, ifStill: identity(of: diffID)) }

    /// The inode of the layer's folder: it is another one after somebody has replaced the layer.
    func identity(of diffID: BlobDigest) -> UInt64? { Disk.status(folder(of: diffID)).map { UInt64($0.st_ino) } }

    /// Leaves alone what somebody put there since it was found to be damaged.
    func remove(_ diffID: BlobDigest, ifStill found: UInt64?) throws {
        guard let found, identity(of: diffID) == found else { return }
        let temporary = work.temporaryPath("removed")
        do {
            try Disk.rename(folder(of: diffID), to: temporary)
        } catch StoreError.system(_, _, .noSuchFileOrDirectory) { return }
        seen[diffID] = nil
        try TreeRemoval.remove(temporary)
    }

    /// Whether an earlier release unpacked the layer, and its files cannot be checked until its blob is fetched again.
    package func needsBlobForRepair(_ diffID: BlobDigest) -> Bool {
        form == .unpacked && seen[diffID] == nil && LayerRepair(of: diffID, in: self).lacksBlob
    }

    /// A layer with what a mount must know of it; its record is cached.
    func known(_ diffID: BlobDigest) throws -> KnownLayers.Layer {
        if let layer = seen[diffID] { return layer }
        try LayerRepair(of: diffID, in: self).run { try Task.checkCancellation() }
        let path = try path(diffID)
        let layer = KnownLayers.Layer(
            path: path, isOpaque: try Directory(path).file().isOpaque, hasImplied: try !implied(diffID).isEmpty)
        seen[diffID] = layer
        return layer
    }

    /// Directories that the layer does not describe: paths with a zero byte after each. Most layers have none, and no file.
    func implied(_ diffID: BlobDigest) throws -> Set<[UInt8]> {
        let path = folder(of: diffID).appending(Self.impliedName)
        guard let bytes = try Disk.read(path, atMost: Self.impliedBytesMax) else { return [] }
        return Set(bytes.split(separator: 0).map { Array($0) })
    }

    func writeImplied(_ paths: Set<[UInt8]>, in folder: FilePath) throws {
        guard !paths.isEmpty else { return }
        let sorted = paths.sorted { $0.lexicographicallyPrecedes($1) }
        try Disk.write(sorted.flatMap { $0 + [0] }, to: folder.appending(Self.impliedName))
    }

    func lock(_ diffID: BlobDigest, _ checkpoint: Checkpoint) throws -> FileLock {
        try FileLock.wait(path.appending(diffID.hex + ".lock"), checkpoint: checkpoint)
    }

    func folder(of diffID: BlobDigest) -> FilePath { path.appending(diffID.hex) }

    /// A listed or delta layer has it only after `path`.
    func files(of diffID: BlobDigest) -> FilePath { folder(of: diffID).appending(Self.filesName) }
}
