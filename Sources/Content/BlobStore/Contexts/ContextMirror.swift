// One copy of a build context in the store, pinned and locked while this object lives.

import Digests
import GoCompat
import Linux
import SystemPackage

/// Readers share the lock of its directory, and an update holds it alone. The summary is removed before the first change
/// and written after the last.
final class ContextMirror: Sendable {
    struct Version {
        let summary: MirrorSummary
        private let manifest: [UInt8]

        init(_ manifest: ContextManifest, group: [String]) throws {
            self.manifest = try manifest.sealed()
            summary = MirrorSummary(manifest, digest: BlobDigest(of: self.manifest), group: group)
        }

        fileprivate func write(in mirror: FilePath) throws {
            try Disk.remove(mirror.appending(manifestName))
            try Disk.write(manifest, to: mirror.appending(manifestName))
            try summary.write(in: mirror)
        }
    }

    private static let manifestName = "manifest"

    private let path: FilePath
    private let lock: Flock
    private let use: InputCopies.Use

    static func files(in mirror: FilePath) -> FilePath { mirror.appending("fs") }

    /// Nil when it was evicted.
    init?(at path: FilePath, in store: Store) throws {
        use = try InputCopies(store).use(.context, at: [path])
        guard let lock = try? Flock(directory: path) else { return nil }
        (self.path, self.lock) = (path, lock)
    }

    /// Moves `draft`, which has the files, to `path`, and shares it.
    init(adopting draft: FilePath, as version: Version, at path: FilePath, in store: Store) throws {
        use = try InputCopies(store).use(.context, at: [path])
        (self.path, lock) = (path, try Flock(directory: draft))
        _ = try lock.take(.shared)
        try version.write(in: draft)
        try Disk.rename(draft, to: path)
    }

    /// Whether it has this version, which it then keeps.
    func share(as summary: MirrorSummary) -> Bool {
        (try? lock.take(.shared)) == true && MirrorSummary(in: path) == summary
    }

    /// False, and the mirror is discarded, if another program has changed its files. The caller holds the lock.
    func verify() throws -> Bool {
        let summary = MirrorSummary.path(in: path)
        if StoredTree.isUnchanged(Self.files(in: path), since: summary) { return true }
        try Disk.remove(summary)
        removeIfInvalid()
        return false
    }

    func removeIfInvalid() {
        if (try? lock.take()) == true, MirrorSummary(in: path) == nil { try? TreeRemoval.remove(path) }
    }

    /// False when it is in use or damaged. Throws what reading and writing the snapshot throws.
    func update(to version: Version, from snapshot: ContextSnapshot) throws -> Bool {
        guard try lock.take(), MirrorSummary(in: path) != nil, try verify() else { return false }
        try Disk.remove(MirrorSummary.path(in: path))
        defer { removeIfInvalid() }
        guard let old = ContextManifest(at: path.appending(Self.manifestName)),
            let difference = snapshot.manifest.difference(from: old, canRetime: true),
            (try? prepare(for: difference, of: snapshot.manifest)) != nil
        else { return false }
        try snapshot.writeEntries(difference.written, Self.files(in: path))
        try version.write(in: path)
        return true
    }

    /// All these paths are in the old manifest, which was written, so none leads through a link or out of the mirror.
    private func prepare(for difference: ContextManifest.Difference, of manifest: ContextManifest) throws {
        let root = try Handle.open(path: Self.files(in: path).string)
        for path in difference.removed + difference.replaced {
            let start = path.lastIndex(of: GoPath.slash).map { $0 + 1 } ?? 0
            let parent = try Kernel.openDirectory(FileName(bytes: Array(path[..<start]) + ".".utf8), at: root)
            try TreeRemoval.remove(Array(path[start...]), in: parent)
        }
        for entry in difference.retimed.lazy.map({ manifest.entries[$0] }) {
            let time = FileTime(seconds: entry.seconds)
            try Kernel.setTimes(FileName(bytes: entry.path), at: root, accessed: time, modified: time)
        }
    }
}
