// Finds an earlier layer of the same COPY from which the next one differs in few files.

package import Digests
import Layers
package import SystemPackage

/// A base keeps the manifest that it was copied from. It is found under a few of its files, so projects and checkouts with
/// the same instruction do not displace each other's bases.
package struct CopyBases {
    package struct Base {
        package let diffID: BlobDigest
        package let files: FilePath
        package let difference: ContextManifest.Difference
        package let hold: PinHold
    }

    private static let sampleCount = 4
    /// A smaller layer is written whole each time.
    private static let bytesMin: Int64 = 1 << 20

    private let layers: LayerFolder
    private let records: BoundedRecords
    private let instruction: String
    private let manifest: ContextManifest

    /// - Parameter instruction: names all but the files that decides the layer, the layers below it included.
    package init(of instruction: StageDigest, copying manifest: ContextManifest, in store: Store) {
        (layers, records, self.instruction, self.manifest) = (store.layers, store.copyBases, instruction.hex, manifest)
    }

    private var keys: [BlobDigest] {
        manifest.sample(Self.sampleCount) {
            Mixing.hash($0.path) ^ Mixing.hash($0.content) &+ UInt64(bitPattern: $0.seconds)
        }
        .map { BlobDigest(of: Array("\(instruction) \($0)".utf8)) }
    }

    private func manifestPath(of base: BlobDigest) -> FilePath {
        layers.folder(of: base).appending("context-" + instruction)
    }

    /// Differences add up, since each is to a whole layer. Beyond an eighth of the entries, a new base is cheaper.
    package func find() throws -> Base? {
        var seen: Set<BlobDigest> = []
        for diffID in keys.compactMap({ records.text(for: $0).flatMap { BlobDigest($0) } })
        where seen.insert(diffID).inserted {
            let hold = try layers.pins.hold(layers: [diffID])
            guard let old = ContextManifest(at: manifestPath(of: diffID)), layers.contains(diffID),
                let difference = manifest.difference(from: old, canRetime: false),
                difference.written.count + difference.removed.count <= max(manifest.entries.count / 8, 16),
                LayerMark(in: layers.folder(of: diffID)).covers(layers.files(of: diffID))
            else { continue }
            return Base(diffID: diffID, files: try layers.checkedPath(diffID), difference: difference, hold: hold)
        }
        return nil
    }

    /// Records the layer that the copy gave. A failure only costs a later build its shortcut.
    package func note(_ layer: BlobDigest, byteCount: Int64) {
        if let delta = DeltaLayer(layer, in: layers) {
            // A manifest has no sizes, so a few large files show only now.
            if TreeUsages.walk(delta.files).bytes > byteCount / 2 { try? Disk.remove(manifestPath(of: delta.base)) }
        } else if byteCount >= Self.bytesMin {
            try? Disk.replace(
                manifestPath(of: layer), with: manifest.sealed(), draft: layers.work.temporaryPath("manifest"))
            ChunkCache(of: layer, in: layers).enable()
            for key in keys { _ = try? records.update(key) { _ in layer.description } }
        }
    }
}
