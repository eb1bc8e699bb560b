// A node's replicas: carries out each query on the index and the directory. Every call may block on the disk.
import MeshProtocol
import RPC

/// The caller lacks the right.
package struct RecordDenial: Error, CustomStringConvertible {
    package let description: String

    package init(description: String) { self.description = description }
}

package struct RecordError: Error, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }
}

struct ReplicaSet {
    private let directory: RecordDirectory
    private var index: RecordIndex
    private var totals = RecordMetrics()
    /// As in `RecordAnswer`.
    private var deletedUntil: Int64

    init(_ directory: RecordDirectory, _ limits: RecordLimits, now: Int64) throws {
        self.directory = directory
        index = RecordIndex(limits)
        deletedUntil = directory.loadDeletedUntil()
        for record in try directory.load() { index[record.summary.id] = record }
        sweep(at: now)
        _ = makeSpace(0, for: nil)
    }

    var metrics: RecordMetrics {
        var metrics = totals
        metrics.bytes = index.bytes
        return metrics
    }

    mutating func answer(_ query: RecordQuery, from caller: RecordCaller, at now: Int64) throws -> RecordAnswer {
        guard caller.peer.role == .client else {
            throw RecordDenial(description: "a node may read records only with a client's token")
        }
        switch query {
        case .forViewer(_, let query):
            switch query {
            case .list, .read: return try answer(query, from: caller, at: now)
            case .append, .cancel, .forViewer: throw RecordDenial(description: "a dashboard token only allows reading")
            }
        case .append(let summary, let chunks, let isPrimary):
            let summary = caller.labelled(summary)
            guard caller.owns(summary), index[summary.id].map({ $0.summary.scope == summary.scope }) ?? true else {
                throw RecordDenial(description: "a client may record only its own builds")
            }
            let record = try append(chunks, StoredRecord(summary: summary, updatedAt: now, isPrimary: isPrimary))
            let open = RecordStream.allCases.filter { $0 != .log || !record.isLogClosed }
            return RecordAnswer(
                builds: [record.summary], chunks: open.map { RecordChunk($0, at: record.lengths[$0] ?? 0) })
        case .list(let filter):
            var listed = RecordAnswer(builds: index.list(filter, for: caller))
            listed.deletedUntil = deletedUntil
            return listed
        case .read(let id, let start):
            guard let record = index[id], caller.maySee(record.summary) else { return RecordAnswer() }
            let bytes = try directory.file(start.stream, of: id).read(
                from: start.offset, to: record.lengths[start.stream] ?? 0)
            return RecordAnswer(
                builds: [record.summary], chunks: [RecordChunk(start.stream, at: start.offset, bytes: bytes)])
        case .cancel(let id):
            guard var record = index[id], caller.maySee(record.summary) else { return RecordAnswer() }
            guard caller.mayCancel(record.summary) else {
                throw RecordDenial(description: "only the owner of build \(id) or an administrator may cancel it")
            }
            if !record.summary.outcome.isFinal, record.summary.cancelledBy.isEmpty {
                record.summary.cancelledBy = caller.peer.name
            }
            index[id] = record
            return RecordAnswer(builds: [record.summary])
        }
    }

    mutating func sweep(at now: Int64) {
        for var record in index.silent(at: now) {
            record.summary.outcome = .lost
            update(record)
        }
        for id in index.expired(at: now) { remove(id) }
    }

    private mutating func append(_ chunks: [RecordChunk], _ incoming: StoredRecord) throws -> StoredRecord {
        var record = incoming
        let id = record.summary.id
        if var old = index[id] {
            if old.summary.outcome.isFinal, incoming.isPrimary, !old.isPrimary {
                old.isPrimary = true
                update(old)
            }
            // A call that the client gave up may arrive after a later one.
            guard !old.summary.outcome.isFinal else { return old }
            if !record.summary.outcome.isFinal, record.summary.milliseconds < old.summary.milliseconds { return old }
            record.lengths = old.lengths
            record.isLogClosed = old.isLogClosed
            if !record.summary.outcome.isFinal, !old.summary.cancelledBy.isEmpty {
                record.summary.cancelledBy = old.summary.cancelledBy
            }
        } else {
            guard makeSpace(record.bytes, for: record.summary) else { throw Self.noSpace }
            try directory.create()
        }
        // Also after an error: what was written counts against the budget.
        defer { update(record) }
        let outcome = exchange(&record.summary.outcome, with: .running)
        var isComplete = true
        for chunk in chunks where try !write(chunk, to: &record) { isComplete = false }
        if record.isLogClosed { record.summary.isLogTruncated = true }
        var summary = record.summary
        if isComplete, outcome.isFinal { summary.outcome = outcome }
        try directory.save(summary)
        record.summary = summary
        return record
    }

    private static let noSpace = RecordError("no space for build records: raise `records.size`")

    /// False when bytes before the chunk are missing.
    private mutating func write(_ chunk: RecordChunk, to record: inout StoredRecord) throws -> Bool {
        if chunk.stream == .log, record.isLogClosed { return true }
        let id = record.summary.id
        let length = record.lengths[chunk.stream] ?? 0
        guard chunk.offset <= length else { return false }
        let new = chunk.bytes.dropFirst(length - chunk.offset)
        guard !new.isEmpty else { return true }
        // One build must not displace all others.
        var kept = new.prefix(max(0, index.limits.bytes / 4 - length))
        if !makeSpace(record.bytes - (index[id]?.bytes ?? 0) + kept.count, for: record.summary) { kept = [] }
        if kept.count < new.count {
            guard chunk.stream == .log else { throw Self.noSpace }
            record.isLogClosed = true
        }
        try directory.file(chunk.stream, of: id).write(kept, at: length)
        record.lengths[chunk.stream] = length + kept.count
        return true
    }

    private mutating func makeSpace(_ bytes: Int, for writer: BuildSummary?) -> Bool {
        while !index.fits(bytes, isNew: writer.map { index[$0.id] == nil } ?? false) {
            guard let victim = index.victim(for: writer) else { return false }
            remove(victim)
        }
        return true
    }

    private mutating func update(_ record: StoredRecord) {
        totals.note(record, after: index[record.summary.id])
        index[record.summary.id] = record
    }

    private mutating func remove(_ id: String) {
        directory.remove(id)
        if let time = index[id]?.updatedAt, time > deletedUntil {
            deletedUntil = time
            // A full disk must not keep records from being deleted.
            try? directory.save(deletedUntil: time)
        }
        index[id] = nil
    }
}
