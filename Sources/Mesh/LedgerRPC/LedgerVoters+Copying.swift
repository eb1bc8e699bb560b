// The RPCs with which a client saves a ledger's records and restores them.
import Ledgers
package import MeshProtocol

extension LedgerVoters {
    /// The most bytes and records of one restore request: etcd takes them in one transaction.
    private static let partBytesMax = 512 << 10
    private static let partRecordsMax = 400

    /// The keys of the ledger's epoch and of those before it, newest first.
    package func keys() async throws -> [String] {
        guard case .keys(let keys) = try await heard(LedgerQuery(.keys)) else { throw Self.nonsense }
        return keys
    }

    /// One page of a repo's records. Throws `ListingTooOld` when the listing has to begin anew.
    package func page(of repo: String, after place: LedgerPlace?) async throws -> LedgerRecords {
        guard case .records(let records) = try await heard(LedgerQuery(.page(place), repo: repo)) else {
            throw Self.nonsense
        }
        return records
    }

    package static func parts(of records: [LedgerRecord], _ repo: String) -> [LedgerQuery] {
        var parts: [[LedgerRecord]] = []
        var byteCount = 0
        for record in records {
            byteCount += record.text.count
            if let last = parts.last, byteCount <= partBytesMax, last.count < partRecordsMax {
                parts[parts.count - 1].append(record)
            } else {
                parts.append([record])
                byteCount = record.text.count
            }
        }
        return parts.map { LedgerQuery(.restore($0), repo: repo) }
    }

    /// Writes saved records to voters whose ledger is not initialized yet.
    package func restore(_ query: LedgerQuery) async throws {
        guard case .restored = try await heard(query) else { throw Self.nonsense }
    }

    /// Initializes the ledger from the restored records, and returns its epoch.
    package func succeed(_ keys: [String]) async throws -> String {
        guard case .epoch(let epoch) = try await heard(LedgerQuery(.succeed(keys: keys))) else { throw Self.nonsense }
        return epoch
    }
}
