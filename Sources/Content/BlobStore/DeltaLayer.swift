// Reads a layer that an earlier release stored as its difference from another one (Upgrading.md#upgrading-from-030).

import Digests
import Layers
import SystemPackage

/// A delta layer's directory has `delta` and `base` in place of `fs`. Its base always has `fs`, so there are no chains.
/// The layer gets its own `fs` when it is first mounted, and is no delta from then on. `delta` stays, since the earlier
/// release may have it mounted.
struct DeltaLayer {
    static let filesName = "delta"
    private static let record = SealedRecord(kind: "delta", version: 1, bytesMax: 256 << 20) { _ in }

    let base: BlobDigest
    let files: FilePath
    private let baseFiles: FilePath

    var source: LayerFiles { .delta(files, over: baseFiles) }

    /// Nil for any other layer, an absent one, and one whose base is gone.
    init?(_ diffID: BlobDigest, in layers: LayerDirectory) {
        let folder = layers.folder(of: diffID)
        guard !Disk.isDirectory(folder.appending(LayerDirectory.filesName)),
            let name = Self.record.read(folder.appending("base"))?.prefix(while: { $0 != 0 }),
            let base = BlobDigest(hex: String(decoding: name, as: UTF8.self))
        else { return nil }
        self.base = base
        files = folder.appending(Self.filesName)
        baseFiles = layers.files(of: base)
        guard Disk.isDirectory(files), Disk.isDirectory(baseFiles) else { return nil }
    }
}
