// Brings an older store to the current version, once.
import Glibc
import Layers
import Linux
import SystemPackage

// Safety: the C string lives for one call.

/// Only the steps of the migration know a store's old formats. Each step is idempotent and the version is written last,
/// so the next process finishes a migration that was killed. Other processes wait while this object lives.
final class StoreMigration {
    /// Step N takes a store from version N to N + 1.
    private static let steps: [@Sendable (Store) throws -> Void] = [
        {
            try UnversionedRecords(store: $0).migrate()
            try UnversionedRegistry(store: $0).migrate()
            try UnversionedLayers(layers: $0.layers).migrate()
        },
        { try FileRecords(store: $0).migrate() },
    ]
    /// A process that is ending may still hold its work area for so long.
    private static let exitTime = Duration.seconds(1)

    private let lock: FileLock
    private let version: Int
    private let isNew: Bool

    /// Call this before the process makes its work area: all live areas are then those of older releases. It returns
    /// nil if another process has migrated the store meanwhile.
    init?(of root: FilePath) throws {
        lock = try FileLock.wait(root.appending(".migration.lock")) { try Task.checkCancellation() }
        version = try StoreVersion.check(root)
        isNew = (["layers"] + FileRecords.directoryNames).allSatisfy { Disk.status(root.appending($0)) == nil }
        guard version < StoreVersion.current else { return nil }
        // Root would leave records that the owner of a rootless store cannot read.
        if StoreIDMap.isRecorded(in: root) { _ = try StoreIDMap.check(root) }
        let deadline = ContinuousClock.now + Self.exitTime
        for area in Disk.entries(of: root.appending("run")) {
            let areaLock = area.appending(WorkArea.lockName)
            guard Disk.status(areaLock) != nil else { continue }
            do {
                _ = try FileLock.wait(areaLock) {
                    guard ContinuousClock.now > deadline else { return }
                    throw HostProblem(
                        cause: "the store \(root) must be migrated, but an older weft is using it (see \(area), whose "
                            + "name begins with its process ID)",
                        cure: "stop that process or wait for its end, or choose another store")
                }
            } catch StoreError.system(_, _, .noSuchFileOrDirectory) {}
        }
    }

    deinit { lock.removeFile() }

    func run(on store: Store) throws {
        let path = store.root.appending(StoreVersion.fileName)
        // The draft comes first, since the steps may fill the disk.
        let draft = store.work.temporaryPath("version")
        try Disk.write(Array("\(StoreVersion.current)\n".utf8), to: draft)
        // The store's owner must be able to read what a command under sudo wrote.
        _ = unsafe draft.withPlatformString { unsafe chmod($0, 0o644) }
        if !isNew {
            store.layers.log("migrating the store \(store.root) from version \(version) to \(StoreVersion.current)")
            for step in Self.steps[version...] { try step(store) }
            try Directory(store.root).syncFileSystem()
        }
        try Disk.sync(draft)
        try Disk.rename(draft, to: path)
        try Disk.sync(store.root)
    }
}
