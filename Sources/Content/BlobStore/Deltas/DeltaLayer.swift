// A layer that is stored as its difference from another one (Storage.md#changed-files).

import Digests
import Layers
import Linux
import SystemPackage

/// Its folder has `delta` and `base` in place of `fs`, so releases without deltas take it for absent. The base always has
/// `fs`: there are no chains. Once the layer has `fs` itself it is no delta any more, but `delta` stays, as it may be mounted.
struct DeltaLayer {
    static let filesName = "delta"
    private static let recordName = "base"
    private static let record = SealedRecord(kind: "delta", version: 1, bytesMax: 256 << 20) { _ in }

    let base: BlobDigest
    let files: FilePath
    let baseFiles: FilePath
    private let hiddenPaths: [ArraySlice<UInt8>]

    /// Nil for a whole layer, an absent one, and one whose base is gone.
    init?(_ diffID: BlobDigest, in layers: LayerFolder) {
        let folder = layers.folder(of: diffID)
        guard !Disk.isDirectory(folder.appending(LayerFolder.filesName)),
            let fields = Self.record.read(folder.appending(Self.recordName))?.split(separator: 0),
            let base = fields.first.flatMap({ BlobDigest(hex: String(decoding: $0, as: UTF8.self)) })
        else { return nil }
        (self.base, files, hiddenPaths) = (base, folder.appending(Self.filesName), Array(fields.dropFirst()))
        baseFiles = layers.folder(of: base).appending(LayerFolder.filesName)
        guard Disk.isDirectory(files), Disk.isDirectory(baseFiles) else { return nil }
    }

    /// Makes the `fs` of a folder that is not placed yet a delta to `base`.
    static func mark(_ folder: FilePath, _ summary: LayerSummary, base: BlobDigest) throws {
        let fields = [Array(base.hex.utf8)] + summary.hiddenPaths
        try Disk.write(record.sealed(Array(fields.joined(separator: [0]))), to: folder.appending(recordName))
        try Disk.rename(folder.appending(LayerFolder.filesName), to: folder.appending(filesName))
    }

    /// Whether the delta and its base, mounted on `lower`, may hide something that the whole layer would not.
    func hidesEntries(of lower: [FilePath]) -> Bool {
        lower.contains { directory in
            let start = Array((directory.string + "/").utf8)
            return hiddenPaths.contains { path in
                do throws(SystemError) {
                    return try Kernel.status(FileName(bytes: start + path), at: Kernel.workingDirectory) != nil
                } catch { return error.reason != .notDirectory }
            }
        }
    }
}
