// Stores one record for each partition and name on a node.

import BlobStore
import Digests
import MeshProtocol
import RPC
import Stages

/// `PartitionRecords` lets a peer read and change only the records of partitions that its certificate allows. Its calls
/// block.
struct PartitionRecords {
    private let records: BoundedRecords

    init(_ kind: BoundedRecords.Kind, in store: Store) { records = store.records(kind) }

    /// Returns no bytes for a record that is missing or damaged.
    func read(_ name: String, of partition: String, for peer: PeerIdentity) -> [UInt8] {
        key(name, partition, peer).flatMap(records.bytes) ?? []
    }

    func update(_ name: String, of partition: String, for peer: PeerIdentity, _ change: ([UInt8]) -> [UInt8]) throws {
        guard let key = key(name, partition, peer) else { return }
        try records.update(bytesOf: key) { change($0 ?? []) }
    }

    private func key(_ name: String, _ partition: String, _ peer: PeerIdentity) -> BlobDigest? {
        peer.partition(named: partition).map { BlobDigest(of: Array("\($0.common.name)\n\(name)".utf8)) }
    }
}
