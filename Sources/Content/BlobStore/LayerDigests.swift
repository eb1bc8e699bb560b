// Digests of parts of unpacked layers. Each is a file in a layer's directory, and is evicted with it.
package import Digests
import Glibc
package import SystemPackage

package struct LayerDigests: Sendable {
    private let work: WorkArea
    private let record: SealedRecord

    package init(of layers: LayerFolder) {
        work = layers.work
        record = SealedRecord(kind: "digest", version: 1, bytesMax: 128, log: layers.log)
    }

    /// The stored result of `compute`, which may depend only on `name` and on the files of `layers`.
    ///
    /// - Parameter layers: as `overlayLowerPaths` gives them. The first one keeps the result.
    package func digest(_ name: String, of layers: [FilePath], compute: () throws -> BlobDigest) rethrows -> BlobDigest
    {
        // With the inode and its ctime: a damaged layer is replaced at the same path, and inodes are reused.
        let identities = layers.compactMap { files in
            Disk.status(files).map { "\($0.st_ino) \($0.st_ctim.tv_sec) \($0.st_ctim.tv_nsec) \(files)" }
        }
        guard let first = layers.first, identities.count == layers.count else { return try compute() }
        let key = JoinedHash.sha256([JoinedHash.sha256(identities), name])
        let path = first.removingLastComponent().appending("digest-" + key)
        if let known = record.read(path).flatMap({ BlobDigest(String(decoding: $0, as: UTF8.self)) }) { return known }
        let digest = try compute()
        try? Disk.replace(
            path, with: record.sealed(Array(digest.description.utf8)), draft: work.temporaryPath("digest"))
        return digest
    }
}
