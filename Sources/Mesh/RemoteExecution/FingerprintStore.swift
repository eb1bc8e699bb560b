// Keeps the fingerprints of each image's last builds on a node.

import Digests
import MeshProtocol
import RPC
import SystemPackage

/// `FingerprintStore` has one file for each partition and image: an encoded `FingerprintAnswer` after its SHA-256.
/// Without that checksum, a damaged hash would look like a changed input.
struct FingerprintStore {
    static let fileBytesMax = 512 << 10
    private static let imagesMax = 2_000
    private static let checksumBytes = HashAlgorithm.sha256.byteCount

    private let files: PartitionFiles

    init(store root: FilePath) {
        files = PartitionFiles(
            in: root.appending("mesh-fingerprints"), countMax: Self.imagesMax, bytesMax: Self.fileBytesMax)
    }

    func answer(_ query: FingerprintQuery, from peer: PeerIdentity) throws -> FingerprintAnswer {
        guard let added = query.added else {
            return FingerprintAnswer(Self.decode(files.read(query.image.hex, of: query.partition, for: peer)))
        }
        try files.update(query.image.hex, of: query.partition, for: peer) { old in
            let all = [added] + Self.decode(old).filter { $0.variant != added.variant }
            var body: [UInt8] = []
            // The encoding of a list is that of its elements in a row.
            for fingerprint in all.prefix(FingerprintAnswer.countMax) {
                let bytes = FingerprintAnswer([fingerprint]).encoded
                guard Self.checksumBytes + body.count + bytes.count < Self.fileBytesMax else { break }
                body += bytes
            }
            return BlobDigest(of: body).rawBytes + body
        }
        return FingerprintAnswer()
    }

    private static func decode(_ file: [UInt8]) -> [StoredFingerprint] {
        let body = Array(file.dropFirst(checksumBytes))
        guard file.starts(with: BlobDigest(of: body).rawBytes) else { return [] }
        return (try? FingerprintAnswer(encoded: body))?.fingerprints ?? []
    }
}
