// Keeps the step durations of each project on a node, for clients whose stores are empty.
import BlobStore
import MeshProtocol
import RPC
import Scheduling

/// `DurationStore` has one record for each partition and project.
struct DurationStore {
    private let records: PartitionRecords

    init(in store: Store) { records = PartitionRecords(.meshDurations, in: store) }

    func answer(_ query: DurationQuery, from peer: PeerIdentity) throws -> DurationAnswer {
        guard !query.measured.isEmpty else {
            return DurationAnswer(book: records.read(query.project, of: query.partition, for: peer))
        }
        let measured = try DurationBook(decoding: query.measured)
        try records.update(query.project, of: query.partition, for: peer) { old in
            var book = (try? DurationBook(decoding: old)) ?? DurationBook()
            book.record(measured)
            return book.encode(bytesMax: DurationQuery.bookBytesMax)
        }
        return DurationAnswer()
    }
}
