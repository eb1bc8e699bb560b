// Prepares an upper directory for being stored as a listed layer.

import Digests
package import Layers
import Linux
package import SystemPackage

/// This is an upper directory whose files were hashed. It exists only for a directory that is large enough, and that a
/// list can describe.
package struct ListedDirectory: Sendable {
    private static let sampleCount = 4

    private let path: FilePath
    private let list: LayerList
    private let targets: [BlobDigest: [UInt8]]

    /// Hashes the files. Nil for a layer that is too small, or that no list can describe.
    ///
    /// - Parameter layers: if given, it is also nil for the first of similar directories that this store sees.
    package init?(_ path: FilePath, onlyIfSeenIn layers: LayerDirectory? = nil) throws {
        var targets: [BlobDigest: [UInt8]] = [:]
        guard let scan = try ListScan(path),
            scan.entryCount >= ListedLayerDraft.entriesMin || scan.byteCount >= ListedLayerDraft.bytesMin,
            layers.map({ Self.noteSeen(scan, in: $0) }) != false,
            let entries = try scan.entries(
                checkpoint: { try Task.checkCancellation() }, noteTarget: { targets[BlobDigest(of: $0)] = $0 }),
            let list = LayerList(entries)
        else { return nil }
        self.path = path
        self.list = list
        self.targets = targets
    }

    /// True if a similar directory was noted before.
    private static func noteSeen(_ scan: ListScan, in layers: LayerDirectory) -> Bool {
        let keys = MinHash.sample(sampleCount, of: scan.fileHashes).map { BlobDigest(of: Array("copied \($0)".utf8)) }
        let unseen = keys.filter { layers.similar.text(for: $0) == nil }
        for key in unseen { _ = try? layers.similar.update(key) { _ in "seen" } }
        return unseen.count < keys.count
    }

    /// Adds the layer, and moves the files whose contents the store lacks out of the directory.
    package func move(into layers: LayerDirectory) throws -> LayerSummary {
        let root = try Directory(path)
        return try ListedLayerDraft(list, in: layers).finish { missing in
            var missing = Set(missing)
            for entry in list.entries {
                guard let digest = entry.content, missing.remove(digest) != nil else { continue }
                if let target = targets[digest] {
                    try layers.blobs.write { try $0.append(target) }
                } else {
                    try layers.blobs.adopt(entry.path, in: root, as: digest)
                }
            }
        }
    }
}
