// Digests and listings of unpacked layers. Each is a file in a layer's directory, and is evicted with it.
package import Digests
import Glibc
package import SystemPackage

package struct LayerDigests: Sendable {
    private let work: WorkArea
    private let digests: SealedRecord
    private let listings: SealedRecord

    package init(of layers: LayerFolder) {
        work = layers.work
        digests = SealedRecord(kind: "digest", version: 1, bytesMax: 128, log: layers.log)
        listings = SealedRecord(kind: "listing", version: 1, bytesMax: 1 << 30, log: layers.log)
    }

    /// The stored result of `compute`, which may depend only on `name` and on the files of `layers`.
    ///
    /// - Parameter layers: as `overlayLowerPaths` gives them. The first one keeps the result.
    package func digest(_ name: String, of layers: [FilePath], compute: () throws -> BlobDigest) rethrows -> BlobDigest
    {
        let path = path(of: name, layers, in: digests)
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

    private func path(of name: String, _ layers: [FilePath], in record: SealedRecord) -> FilePath? {
        // With the inode and its ctime: a damaged layer is replaced at the same path, and inodes are reused.
        let identities = layers.compactMap { files in
            Disk.status(files).map { "\($0.st_ino) \($0.st_ctim.tv_sec) \($0.st_ctim.tv_nsec) \(files)" }
        }
        guard let first = layers.first, identities.count == layers.count else { return nil }
        let key = JoinedHash.sha256([JoinedHash.sha256(identities), name])
        return first.removingLastComponent().appending("\(record.kind)-\(key)")
    }

    private func keep(_ body: [UInt8], at path: FilePath?, in record: SealedRecord) {
        guard let path else { return }
        try? Disk.replace(path, with: record.sealed(body), draft: work.temporaryPath(record.kind))
    }
}
