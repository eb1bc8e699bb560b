// Copies of build contexts that steps bind-mount, kept in the store and updated in place (Storage.md#changed-files).

import Digests
import Layers
import Linux
package import SystemPackage

/// Steps that mount the same version share a mirror. Another version takes over a similar mirror that no step uses, so a
/// context has as many mirrors as versions of it were mounted at once.
package struct ContextMirrors {
    static let directoryName = "contexts"
    /// A context that takes less of the disk is written for each step.
    private static let bytesMin: Int64 = 1 << 20
    /// So many entries are not measured.
    private static let entriesMin = 256

    private let store: Store
    private var root: FilePath { store.root.appending(Self.directoryName) }

    package init(_ store: Store) { self.store = store }

    /// A directory with the files of `snapshot`, which the caller must not change, and what keeps it unchanged.
    ///
    /// - Parameters:
    ///   - group: mirrors of other groups are not used.
    ///   - scratch: an unused path in the work area, which the caller removes afterwards.
    package func open(_ snapshot: ContextSnapshot, group: [String], scratch: FilePath) throws -> (
        files: FilePath, hold: (any Sendable)?
    ) {
        let version = try ContextMirror.Version(snapshot.manifest, group: group)
        try Disk.makeDirectory(root)
        // Steps with the same version wait for the first of them.
        let turn = try FileLock.wait(root.appending(version.summary.digest + ".lock")) { try Task.checkCancellation() }
        defer { turn.removeFile() }
        // Through a shared FIFO, steps would read each other's data.
        let canShare = !snapshot.manifest.entries.contains { $0.kind == .fifo }
        for (path, summary) in canShare ? try candidates(for: version.summary) : [] {
            guard let mirror = try ContextMirror(at: path, in: store) else { continue }
            let needsUpdate = summary != version.summary
            if needsUpdate, try !mirror.update(to: version, from: snapshot) { continue }
            if mirror.share(as: version.summary), try needsUpdate || mirror.verify() {
                return (ContextMirror.files(in: path), mirror)
            }
        }
        let files = ContextMirror.files(in: scratch)
        try Disk.makeDirectory(scratch)
        try snapshot.write(into: files)
        guard canShare,
            snapshot.manifest.entries.count >= Self.entriesMin || TreeUsages.walk(files).bytes >= Self.bytesMin
        else { return (files, nil) }
        let path = root.appending(BlobDigest(of: Array(scratch.string.utf8)).hex)
        return (ContextMirror.files(in: path), try ContextMirror(adopting: scratch, as: version, at: path, in: store))
    }

    /// The best first. Mirrors that a crash or a reboot has made invalid are deleted on the way.
    private func candidates(for wanted: MirrorSummary) throws -> [(FilePath, MirrorSummary)] {
        var found: [(path: FilePath, summary: MirrorSummary, score: Double, used: Int64)] = []
        for name in try Directory(root).names().map({ String(decoding: $0, as: UTF8.self) })
        where BlobDigest(hex: name) != nil {
            let path = root.appending(name)
            guard let summary = MirrorSummary(in: path) else {
                try ContextMirror(at: path, in: store)?.removeIfInvalid()
                continue
            }
            let score = summary == wanted ? .infinity : summary.similarity(to: wanted)
            if score >= 0.5 { found.append((path, summary, score, Disk.lastWrite(path) ?? 0)) }
        }
        return found.sorted { ($0.score, $0.used) > ($1.score, $1.used) }.map { ($0.path, $0.summary) }
    }
}
