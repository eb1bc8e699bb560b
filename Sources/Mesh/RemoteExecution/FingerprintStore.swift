// Keeps the fingerprints of each image's last builds on a node.

import BlobStore
import Digests
import MeshProtocol
import RPC

/// `FingerprintStore` has an encoded `FingerprintAnswer` for each partition and image.
struct FingerprintStore {
    private static let recordBytesMax = 512 << 10

    private let records: PartitionRecords

    init(in store: Store) { records = PartitionRecords(.meshFingerprints, in: store) }

    func answer(_ query: FingerprintQuery, from peer: PeerIdentity) throws -> FingerprintAnswer {
        guard let added = query.added else {
            return FingerprintAnswer(Self.decode(records.read(query.image.hex, of: query.partition, for: peer)))
        }
        try records.update(query.image.hex, of: query.partition, for: peer) { old in
            let all = [added] + Self.decode(old).filter { $0.variant != added.variant }
            var body: [UInt8] = []
            // The encoding of a list is that of its elements in a row.
            for fingerprint in all.prefix(FingerprintAnswer.countMax) {
                let bytes = FingerprintAnswer([fingerprint]).encoded
                guard body.count + bytes.count < Self.recordBytesMax else { break }
                body += bytes
            }
            return body
        }
        return FingerprintAnswer()
    }

    private static func decode(_ body: [UInt8]) -> [StoredFingerprint] {
        (try? FingerprintAnswer(encoded: body))?.fingerprints ?? []
    }
}
