// Keeps how long a project's stages took from build to build, so that the scheduler knows which are slow.
import BlobStore
import Digests
import Reports
import Scheduling
import Solver

/// A build is right without the durations, so an error is only logged.
struct LearnedDurations {
    private let records: BoundedRecords
    private let key: BlobDigest
    private let report: @Sendable (BuildEvent) -> Void

    init(in store: Store, project: String, report: @escaping @Sendable (BuildEvent) -> Void) {
        records = store.records(.durations)
        key = BlobDigest(of: Array(Slug.tag(project).utf8))
        self.report = report
    }

    /// Returns the encoded book, or no bytes if there is none.
    func read() -> [UInt8] { records.bytes(for: key) ?? [] }

    func add(_ measured: [String: Int64]) {
        guard !measured.isEmpty else { return }
        do {
            try records.update(bytesOf: key) { known in
                var book = known.flatMap { try? DurationBook(decoding: $0) } ?? DurationBook()
                book.record(DurationBook(measured))
                return book.encode()
            }
        } catch { report(.detail("cannot save the stage durations: \(error)")) }
    }
}
