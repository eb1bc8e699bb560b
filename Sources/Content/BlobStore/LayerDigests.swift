// Digests and listings of unpacked layers. Each is a file in a layer's directory, and is evicted with it.
package import Digests
import Glibc
package import SystemPackage

package struct LayerDigests: Sendable {
    private let folders: LayerDirectory
    private let digests: SealedRecord
    private let listings: SealedRecord

    package init(of layers: LayerDirectory) {
        folders = layers
        digests = SealedRecord(kind: "digest", version: 1, bytesMax: 128, log: layers.log)
        listings = SealedRecord(kind: "listing", version: 1, bytesMax: 1 << 30, log: layers.log)
    }

    /// The stored result of `compute`, which may depend only on `name` and on the files of `layers`.
    ///
    /// - Parameter layers: as `MountedLayers` gives them. The first one keeps the result.
    package func digest(_ name: String, of layers: [FilePath], compute: () throws -> BlobDigest) rethrows -> BlobDigest
    {
        try digest(at: path(of: name, layers, in: digests), compute)
    }

    /// The same for a listed layer, which needs no directory.
    package func digest(_ name: String, ofListed diffID: BlobDigest, compute: () throws -> BlobDigest) rethrows
        -> BlobDigest
    {
        try digest(at: folders.folder(of: diffID).appending("\(digests.kind)-\(JoinedHash.sha256([name]))"), compute)
    }

    private func digest(at path: FilePath?, _ compute: () throws -> BlobDigest) rethrows -> BlobDigest {
        let known = path.flatMap(digests.read).flatMap { BlobDigest(String(decoding: $0, as: UTF8.self)) }
        if let known { return known }
        let digest = try compute()
        keep(Array(digest.description.utf8), at: path, in: digests)
        return digest
    }

    /// The same for a longer result.
    package func listing(_ name: String, of layer: FilePath, compute: () throws -> [UInt8]) rethrows -> [UInt8] {
        let path = path(of: name, [layer], in: listings)
        if let known = path.flatMap(listings.read) { return known }
        let listing = try compute()
        keep(listing, at: path, in: listings)
        return listing
    }

    /// The name of the layer, or of the flattened layers, whose files are at `path`.
    package func name(ofLayerAt path: FilePath) -> String {
        TreeMirrors(of: folders).layer(at: path)?.hex ?? (path.removingLastComponent().lastComponent?.string ?? "")
    }

    private func path(of name: String, _ layers: [FilePath], in record: SealedRecord) -> FilePath? {
        // With the inode and its ctime: a damaged layer is replaced at the same path, and inodes are reused. A damaged mirror
        // is not, and a sound one may have held other layers in between.
        let mirrored = layers.map(TreeMirrors(of: folders).layer(at:))
        let identities = zip(layers, mirrored).compactMap { files, layer -> String? in
            if let layer { return "\(layer) \(files)" }
            return Disk.status(files).map { "\($0.st_ino) \($0.st_ctim.tv_sec) \($0.st_ctim.tv_nsec) \(files)" }
        }
        guard let first = layers.first, identities.count == layers.count else { return nil }
        let key = JoinedHash.sha256([JoinedHash.sha256(identities), name])
        let folder = mirrored[0].map(folders.folder) ?? first.removingLastComponent()
        return folder.appending("\(record.kind)-\(key)")
    }

    private func keep(_ body: [UInt8], at path: FilePath?, in record: SealedRecord) {
        guard let path else { return }
        try? Disk.replace(path, with: record.sealed(body), draft: folders.work.temporaryPath(record.kind))
    }
}
