// Manages one copy of a build context or of a listed layer in the store.

import Digests
import GoCompat
import Linux
import SystemPackage

/// The mirror is pinned and locked while this object lives. Readers share the lock of its directory, and an update
/// holds it exclusively. The summary is removed before the first change and written after the last.
final class TreeMirror: Sendable {
    struct Version {
        let summary: MirrorSummary
        private let manifest: [UInt8]
        fileprivate let ctimes: MirrorCtimes

        init(ofContext manifest: TreeManifest, group: [String], _ ctimes: MirrorCtimes) throws {
            self.ctimes = ctimes
            self.manifest = try manifest.sealed()
            summary = MirrorSummary(manifest, digest: BlobDigest(of: self.manifest), group: group)
        }

        /// - Parameter diffID: nil for a layer with other times than its own.
        init(ofLayer diffID: BlobDigest?, _ manifest: TreeManifest, _ ctimes: MirrorCtimes) throws {
            self.ctimes = ctimes
            self.manifest = try manifest.sealed()
            summary = MirrorSummary(manifest, digest: diffID ?? BlobDigest(of: self.manifest), group: nil)
        }

        func isIn(_ mirror: MirrorSummary?) -> Bool { mirror?.hasFiles(of: summary) == true && ctimes.allow(mirror) }

        fileprivate func write(in mirror: FilePath, hasNewCtimes: Bool = true) throws {
            var summary = summary
            summary.hasNewCtimes = hasNewCtimes
            try Disk.remove(mirror.appending(manifestName))
            try Disk.write(manifest, to: mirror.appending(manifestName))
            try summary.write(in: mirror)
        }
    }

    private static let manifestName = "manifest"
    /// An update that replaces fewer bytes than this is always done in place.
    private static let keptBytesMin: Int64 = 8 << 20

    /// No other mirror ever has this name.
    let name: BlobDigest
    private let path: FilePath
    private let checks: CheckSchedule
    private let lock: Flock
    private let use: InputCopies.Use

    static func files(in mirror: FilePath) -> FilePath { mirror.appending(LayerDirectory.filesName) }

    var files: FilePath { Self.files(in: path) }

    /// Nil when it was evicted.
    init?(_ name: BlobDigest, in layers: LayerDirectory) throws {
        self.name = name
        path = TreeMirrors(of: layers).path(of: name)
        checks = layers.checks
        use = try InputCopies(of: layers).use(.context, at: [path])
        guard let lock = try? Flock(directory: path) else { return nil }
        self.lock = lock
    }

    /// Moves `draft`, which has the files, into the store, and shares it.
    init(adopting draft: FilePath, as version: Version, in layers: LayerDirectory) throws {
        name = BlobDigest(of: Array(draft.string.utf8))
        path = TreeMirrors(of: layers).path(of: name)
        checks = layers.checks
        use = try InputCopies(of: layers).use(.context, at: [path])
        lock = try Flock(directory: draft)
        _ = try lock.take(.shared)
        try version.write(in: draft)
        try Disk.rename(draft, to: path)
    }

    /// Takes the shared lock and returns the mirror's version, which then cannot change. Returns nil while the mirror
    /// is being updated, and if it is invalid.
    func share() -> MirrorSummary? { (try? lock.take(.shared)) == true ? MirrorSummary(in: path) : nil }

    /// False, and the mirror is discarded, if another program has changed its files. The caller holds the lock.
    func verify() throws -> Bool {
        let summary = MirrorSummary.path(in: path)
        if checks.run(name, { StoredTree.isUnchanged(files, since: summary) }) { return true }
        try Disk.remove(summary)
        removeIfInvalid()
        return false
    }

    /// Verifies the mirror like `verify`, unless `CheckSchedule` lets the last check count.
    func verifyIfDue() throws -> Bool {
        try checks.due(among: [name]).isEmpty ? Disk.status(MirrorSummary.path(in: path)) != nil : verify()
    }

    func removeIfInvalid() {
        if (try? lock.take()) == true, MirrorSummary(in: path) == nil { try? TreeRemoval.remove(path) }
    }

    /// False when it is in use, damaged, or mostly has other contents. Throws what reading and writing the tree throws.
    func update(to version: Version, from tree: WritableTree) throws -> Bool {
        // The new summary would hide earlier damage, so the check is always made.
        guard try lock.take(), MirrorSummary(in: path) != nil, try verify() else { return false }
        let difference = TreeManifest(at: path.appending(Self.manifestName)).flatMap(tree.manifest.difference)
        if let difference, losesMostBytes(by: difference) { return false }
        try Disk.remove(MirrorSummary.path(in: path))
        defer { removeIfInvalid() }
        guard var difference else { return false }
        let all = tree.manifest.entries.indices
        // Setting a file's times also sets its ctime.
        if version.ctimes == .new { difference.retimed = Array(Set(all).subtracting(difference.written)).sorted() }
        guard (try? prepare(for: difference, of: tree.manifest)) != nil else { return false }
        try tree.write(difference.written, files)
        try version.write(in: path, hasNewCtimes: difference.written.count + difference.retimed.count == all.count)
        return true
    }

    /// Trees with the same paths and other contents would otherwise take one mirror from each other in turn.
    private func losesMostBytes(by difference: TreeManifest.Difference) -> Bool {
        guard let root = try? Handle.open(path: files.string) else { return false }
        let lost = difference.replaced.reduce(0) {
            $0 + ((try? Kernel.status(FileName(bytes: $1), at: root))?.size ?? 0)
        }
        return lost >= Self.keptBytesMin && lost * 2 > DiskUsage(of: files).bytes
    }

    /// All these paths are in the old manifest, which was written, so none leads through a link or out of the mirror.
    private func prepare(for difference: TreeManifest.Difference, of manifest: TreeManifest) throws {
        let root = try Handle.open(path: files.string)
        for path in difference.removed + difference.replaced {
            let name = GoPath.name(of: path)
            let parent = try Kernel.openDirectory(FileName(bytes: Array(path[..<name.startIndex]) + ".".utf8), at: root)
            try TreeRemoval.remove(Array(name), in: parent)
        }
        try manifest.setTimes(of: difference.retimed, in: root)
    }
}
