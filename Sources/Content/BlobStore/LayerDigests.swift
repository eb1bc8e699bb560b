// Caches digests and listings that were computed from unpacked layers.
package import Digests
import Glibc
package import SystemPackage

/// Each result is a file in a layer's directory, so it is evicted with the layer. A result that is missing or damaged
/// is computed again.
package struct LayerDigests: Sendable {
    private let folders: LayerDirectory
    private let digests: SealedRecord
    private let listings: SealedRecord

    package init(of layers: LayerDirectory) {
        folders = layers
        digests = SealedRecord(kind: "digest", version: 1, bytesMax: 128, log: layers.log)
        listings = SealedRecord(kind: "listing", version: 1, bytesMax: 1 << 30, log: layers.log)
    }

    /// Returns the cached result of `compute`, which may depend only on `name` and on the files of `layers`.
    ///
    /// - Parameter layers: are the paths from `MountedLayers`. The result is stored with the first.
    package func digest(_ name: String, of layers: [FilePath], compute: () throws -> BlobDigest) rethrows -> BlobDigest
    {
        try digest(at: path(of: name, layers, in: digests), compute)
    }

    /// Caches a digest of a listed layer, without needing its files in a directory.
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

    /// Caches a listing in the way that `digest` caches a digest.
    package func listing(_ name: String, of layer: FilePath, compute: () throws -> [UInt8]) rethrows -> [UInt8] {
        let path = path(of: name, [layer], in: listings)
        if let known = path.flatMap(listings.read) { return known }
        let listing = try compute()
        keep(listing, at: path, in: listings)
        return listing
    }

    private func path(of name: String, _ layers: [FilePath], in record: SealedRecord) -> FilePath? {
        // The key includes the inode and its ctime, because a damaged layer is replaced at the same path and inodes are
        // reused. A mirror is identified by its layer instead: a damaged one is never replaced at its path, and a sound
        // one may have held other layers in between.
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
