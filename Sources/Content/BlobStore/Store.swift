// Opens the directory that holds a node's blobs, layers, index, tags of local repos and work areas.
import Layers
import Linux
import Synchronization
package import SystemPackage

/// Opening a store creates or migrates its directories, and makes a work area for this process. Any number of processes
/// and threads may use one store at the same time. Everything is written to the work area first and then renamed, so a
/// process that is killed leaves nothing half done elsewhere. All calls block, so callers run them on threads of their
/// own.
package final class Store: Sendable {
    /// Absolute, without links.
    package let root: FilePath
    package let blobs: BlobDirectory
    package let layers: LayerDirectory
    package let steps: StepRecords
    package let cacheHistories: CacheMountHistories
    package let cacheFolder: CacheMountDirectory
    package let tags: TagDirectory
    package let work: WorkArea
    package let pins: Pins
    package let freeSpace: FreeSpaceWatch
    let index: StoreIndex
    let events: EventLog
    private let attached = Mutex<StoreEvictor?>(nil)

    /// - Parameter log: is told of a migration, and of damaged records, which count as absent.
    package init(
        root: FilePath, layers form: LayerForm = .unpacked, log: @escaping @Sendable (String) -> Void = { _ in }
    ) throws {
        try Self.makeRoot(root)
        let root = try Self.realPath(root)
        self.root = root
        freeSpace = FreeSpaceWatch { (try? Disk.availableBytes(root)) ?? .max }
        let version = try StoreVersion.check(root)
        let idMap = form == .packed ? nil : try StoreIDMap.check(root)
        let migration = version < StoreVersion.current ? try StoreMigration(of: root) : nil
        for path in ["blobs", "blobs/sha256", "partial", "layers", "repos", "run", "trash"] {
            try Disk.makeDirectory(root.appending(path))
        }
        work = try WorkArea.make(in: root.appending("run"))
        try idMap?.write(in: root, work: work)
        if form == .unpacked { try NodeMark.apply(to: root, work: work) }
        index = StoreIndex(in: root, work: work, log: log)
        events = EventLog(index)
        blobs = BlobDirectory(
            path: root.appending("blobs/sha256"), partials: root.appending("partial"), work: work,
            verified: VerifiedBlobs(records: BoundedRecords(.verifiedBlobs, in: index)), events: events)
        pins = Pins(root: root, work: work, events: events)
        layers = LayerDirectory(
            path: root.appending("layers"), form: form, blobs: blobs, work: work, pins: pins,
            similar: BoundedRecords(.similarTrees, in: index), log: log)
        steps = StepRecords(in: root, index: index, events: events, log: log)
        cacheHistories = CacheMountHistories(path: root.appending("caches"), work: work, log: log)
        cacheFolder = CacheMountDirectory(path: root.appending("caches"), work: work, events: events, log: log)
        tags = TagDirectory(path: root.appending("repos"), work: work, log: log)
        do { try migration?.run(on: self) } catch {
            try? close()
            throw error
        }
        do {
            try blobs.removeOldPartials(now: UnixTime.seconds)
        } catch { log("old downloads can't be removed: \(error)") }
    }

    package func records(_ kind: BoundedRecords.Kind) -> BoundedRecords { BoundedRecords(kind, in: index) }

    /// The directory of cache mounts, created if it is missing. Steps inherit nothing of the host from it.
    package func prepareCaches() throws -> FilePath {
        let path = root.appending("caches")
        try Disk.makeDirectory(path)
        // No step may start on a cache while its ACLs are being removed.
        let lock = try FileLock.wait(root.appending(".caches.lock")) {}
        defer { lock.removeFile() }
        try InheritedPermissions.reset(Directory(path))
        return path
    }

    /// Work areas of processes that died: end what they still run, then call `remove` on each.
    /// Those of a rootless store are left to a process that has its IDs.
    package func reapDead() throws -> [AbandonedArea] {
        guard UserNamespace.isActive || !StoreIDMap.isRecorded(in: root) else { return [] }
        let areas = try AbandonedArea.all(in: root.appending("run"))
        // A killed process has lost its last events.
        if !areas.isEmpty { LossMark(in: root).renew() }
        return areas
    }

    /// Removes this process's work area; the store is not used after it.
    package func close() throws {
        layers.syncs.wait()
        cacheFolder.syncs.wait()
        tags.syncs.wait()
        pins.flushEvents()
        if index.isOpen { try? IndexUpdate.shortenBacklog(of: index) }
        index.close()
        // The evictor refers to the store, so this breaks a reference cycle.
        attached.withLock { $0 = nil }
        try work.close()
    }

    /// The free bytes of the store's file system, or `Int64.max` if they are unknown.
    package var freeBytes: Int64 { (try? Disk.availableBytes(root)) ?? .max }

    /// The size of its file system.
    package var diskBytes: Int64 { space.totalBytes }

    var space: DiskSpace { (try? Disk.space(root)) ?? DiskSpace(totalBytes: Disk.countMax, freeBytes: Disk.countMax) }

    /// Nil except in a node and in `weft docker serve`.
    package var evictor: StoreEvictor? { attached.withLock { $0 } }

    package var isFull: Bool { evictor?.isFull ?? false }

    func attach(_ evictor: StoreEvictor) { attached.withLock { $0 = evictor } }
}
