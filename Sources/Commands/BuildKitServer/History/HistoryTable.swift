// The records of finished builds that a server keeps in memory, for each caller apart.
import Digests

/// When it is full, the caller with the most bytes loses its oldest record, so one caller can't push out another's.
struct HistoryTable: Sendable {
    private struct Entry {
        let record: HistoryRecord
        let byteCount: Int
        let keptAt: Int64
    }

    /// The oldest first.
    private struct Records {
        var entries: [Entry] = []
        var byteCount = 0
    }

    /// buildx reads a build's provenance right after the build, and fails if it is gone. So a newer record is dropped only
    /// when the table has `burstFactor` times its size.
    static let protectedMilliseconds: Int64 = 30_000
    private static let burstFactor = 8

    private let bytesMax: Int
    private var byCaller: [String: Records] = [:]
    private var byteCount = 0

    init(bytesMax: Int = 32 << 20) { self.bytesMax = bytesMax }

    /// The newest first.
    func records(of caller: String) -> [HistoryRecord] { byCaller[caller]?.entries.reversed().map(\.record) ?? [] }

    func record(_ ref: String, of caller: String) -> HistoryRecord? {
        byCaller[caller]?.entries.last { $0.record.ref == ref }?.record
    }

    func blob(_ digest: BlobDigest, of caller: String) -> HistoryRecord.Blob? {
        byCaller[caller]?.entries.reversed().lazy.flatMap(\.record.blobs).first { $0.digest == digest }
    }

    /// Replaces a record with the same ref.
    mutating func add(_ record: HistoryRecord, of caller: String, now: Int64) {
        remove(record.ref, of: caller)
        let entry = Entry(record: record, byteCount: record.byteCount, keptAt: now)
        byCaller[caller, default: Records()].entries.append(entry)
        byCaller[caller]?.byteCount += entry.byteCount
        byteCount += entry.byteCount
        while byteCount > bytesMax, let (largest, kept) = byCaller.max(by: { $0.value.byteCount < $1.value.byteCount }),
            abs(now - kept.entries[0].keptAt) >= Self.protectedMilliseconds || byteCount > Self.burstFactor * bytesMax
        {
            remove(kept.entries[0].record.ref, of: largest)
        }
    }

    mutating func remove(_ ref: String, of caller: String) {
        guard let place = byCaller[caller]?.entries.firstIndex(where: { $0.record.ref == ref }),
            let entry = byCaller[caller]?.entries.remove(at: place)
        else { return }
        byCaller[caller]?.byteCount -= entry.byteCount
        byteCount -= entry.byteCount
        if byCaller[caller]?.entries.isEmpty == true { byCaller[caller] = nil }
    }
}
