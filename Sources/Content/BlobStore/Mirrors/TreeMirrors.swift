// Provides the directories through which steps see contexts and listed layers (StoreInternals.md#copied-files).

import Digests
import Layers
import Linux
package import SystemPackage

/// Steps that mount the same version share a mirror. Another version takes over a similar mirror that no step uses and
/// updates it in place, so a tree has as many mirrors as versions of it were mounted at once.
package struct TreeMirrors {
    static let directoryName = "contexts"
    /// The most mirrors that are indexed under one key of their summaries. The latest are kept.
    private static let namesMax = 48
    /// The most candidates that are tried.
    private static let candidatesMax = 8

    private let layers: LayerDirectory
    private var root: FilePath { layers.storeRoot.appending(Self.directoryName) }

    package init(of layers: LayerDirectory) { self.layers = layers }

    func path(of name: BlobDigest) -> FilePath { root.appending(name.hex) }

    /// The layer whose mirror has `files`, which the caller has mounted. Nil for any other directory.
    func layer(at files: FilePath) -> BlobDigest? {
        files.starts(with: root) ? MirrorSummary(in: files.removingLastComponent())?.layer : nil
    }

    /// A directory with the files of a context, which the caller must not change, and what keeps it unchanged.
    ///
    /// - Parameters:
    ///   - group: mirrors of other groups are not used.
    ///   - scratch: an unused path in the work area, which the caller removes afterwards.
    package func open(_ tree: WritableTree, group: [String], ctimes: MirrorCtimes = .any, scratch: FilePath) throws -> (
        files: FilePath, hold: (any Sendable)?
    ) {
        let version = try TreeMirror.Version(ofContext: tree.manifest, group: group, ctimes)
        let turn = try waitForTurn(of: version)
        defer { turn.removeFile() }
        // Through a shared FIFO, steps would read each other's data.
        let canShare = !tree.manifest.entries.contains { $0.kind == .fifo }
        if canShare, let mirror = try reuse(as: version, from: tree) { return (mirror.files, mirror) }
        let files = try write(tree, in: scratch)
        guard canShare,
            tree.manifest.entries.count >= ListedLayerDraft.entriesMin
                || DiskUsage(of: files).bytes >= ListedLayerDraft.bytesMin
        else { return (files, nil) }
        let mirror = try adopt(scratch, as: version)
        return (mirror.files, mirror)
    }

    func open(_ tree: WritableTree, ofLayer diffID: BlobDigest?, ctimes: MirrorCtimes) throws -> TreeMirror {
        let version = try TreeMirror.Version(ofLayer: diffID, tree.manifest, ctimes)
        let turn = try waitForTurn(of: version)
        defer { turn.removeFile() }
        if let mirror = try reuse(as: version, from: tree) { return mirror }
        let scratch = layers.work.temporaryPath("mirror")
        defer { try? TreeRemoval.remove(scratch) }
        _ = try write(tree, in: scratch)
        return try adopt(scratch, as: version)
    }

    /// Nil unless the mirror still has this layer.
    func share(_ name: BlobDigest, ofLayer diffID: BlobDigest, ctimes: MirrorCtimes) throws -> TreeMirror? {
        guard let mirror = try TreeMirror(name, in: layers), let summary = mirror.share(), summary.layer == diffID,
            ctimes.allow(summary)
        else { return nil }
        return try mirror.verifyIfDue() ? mirror : nil
    }

    /// Steps with the same version wait for the first of them.
    private func waitForTurn(of version: TreeMirror.Version) throws -> FileLock {
        try Disk.makeDirectory(root)
        return try FileLock.wait(root.appending(version.summary.digest + ".lock")) { try Task.checkCancellation() }
    }

    private func reuse(as version: TreeMirror.Version, from tree: WritableTree) throws -> TreeMirror? {
        for (name, summary) in try candidates(for: version) {
            guard let mirror = try TreeMirror(name, in: layers) else { continue }
            let needsUpdate = !version.isIn(summary)
            if needsUpdate, try !mirror.update(to: version, from: tree) { continue }
            guard version.isIn(mirror.share()), try needsUpdate || mirror.verifyIfDue() else { continue }
            index(name, under: version.summary)
            return mirror
        }
        return nil
    }

    private func write(_ tree: WritableTree, in scratch: FilePath) throws -> FilePath {
        try Disk.makeDirectory(scratch)
        try tree.write(into: TreeMirror.files(in: scratch))
        return TreeMirror.files(in: scratch)
    }

    private func adopt(_ scratch: FilePath, as version: TreeMirror.Version) throws -> TreeMirror {
        let mirror = try TreeMirror(adopting: scratch, as: version, in: layers)
        index(mirror.name, under: version.summary)
        return mirror
    }

    /// Errors are ignored: a later build then only misses this mirror.
    private func index(_ name: BlobDigest, under summary: MirrorSummary) {
        for key in summary.keys {
            _ = try? layers.similar.update(key) { text in
                let names = Self.names(in: text)
                return (names.contains(name) ? names : names.suffix(Self.namesMax - 1) + [name]).map(\.hex)
                    .joined(separator: " ")
            }
        }
    }

    /// The index may be missing, damaged or evicted, and its own record with it.
    private func indexAllOnce() throws {
        let key = BlobDigest(of: Array("mirrors are indexed".utf8))
        guard layers.similar.text(for: key) == nil else { return }
        for name in try Directory(root).names().compactMap({ BlobDigest(hex: String(decoding: $0, as: UTF8.self)) }) {
            if let summary = MirrorSummary(in: path(of: name)) {
                index(name, under: summary)
            } else {
                try TreeMirror(name, in: layers)?.removeIfInvalid()
            }
        }
        _ = try? layers.similar.update(key) { _ in "yes" }
    }

    private static func names(in text: String?) -> [BlobDigest] {
        text?.split(separator: " ").compactMap { BlobDigest(hex: $0) } ?? []
    }

    /// The best first. Mirrors that a crash or a reboot has made invalid are deleted on the way.
    private func candidates(for version: TreeMirror.Version) throws -> [(BlobDigest, MirrorSummary)] {
        let wanted = version.summary
        try indexAllOnce()
        var found: [(name: BlobDigest, summary: MirrorSummary, score: Double, used: Int64)] = []
        for name in Set(wanted.keys.flatMap { Self.names(in: layers.similar.text(for: $0)) }) {
            guard let used = Disk.lastWrite(path(of: name)) else { continue }
            guard let summary = MirrorSummary(in: path(of: name)) else {
                try TreeMirror(name, in: layers)?.removeIfInvalid()
                continue
            }
            let score = version.isIn(summary) ? 3 : summary.hasFiles(of: wanted) ? 2 : summary.similarity(to: wanted)
            if score >= 0.5 { found.append((name, summary, score, used)) }
        }
        return found.sorted { ($0.score, $0.used) > ($1.score, $1.used) }.prefix(Self.candidatesMax).map {
            ($0.name, $0.summary)
        }
    }
}
