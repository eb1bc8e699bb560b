// Keeps the step durations of each project on a node, for clients whose stores are empty.
import MeshProtocol
import RPC
import Scheduling
import SystemPackage

/// `DurationStore` has one file for each partition and project. Durations are estimates, so a damaged file is simply
/// replaced.
struct DurationStore {
    private let files: PartitionFiles

    init(store root: FilePath, projectsMax: Int = 1_000) {
        files = PartitionFiles(
            in: root.appending("mesh-durations"), countMax: projectsMax, bytesMax: DurationQuery.bookBytesMax)
    }

    func answer(_ query: DurationQuery, from peer: PeerIdentity) throws -> DurationAnswer {
        guard !query.measured.isEmpty else {
            return DurationAnswer(book: files.read(query.project, of: query.partition, for: peer))
        }
        let measured = try DurationBook(decoding: query.measured)
        try files.update(query.project, of: query.partition, for: peer) { old in
            var book = (try? DurationBook(decoding: old)) ?? DurationBook()
            book.record(measured)
            return book.encode(bytesMax: DurationQuery.bookBytesMax)
        }
        return DurationAnswer()
    }
}
