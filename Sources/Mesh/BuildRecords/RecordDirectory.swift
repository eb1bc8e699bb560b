// The files of a node's records: ID.summary, ID.stages, ID.log and `deleted`.
// Nothing is synced, as another node has a replica.
import Glibc
import Linux
import MeshProtocol
import RPC
import SystemPackage

// Safety: a path is passed to unlink(2) for the length of the call only.

struct RecordDirectory {
    let path: FilePath

    func file(_ stream: RecordStream, of id: String) -> StreamFile {
        StreamFile(path: path.appending(id + (stream == .log ? ".log" : ".stages")))
    }

    private func summaryPath(_ id: String) -> FilePath { path.appending(id + ".summary") }

    func save(_ summary: BuildSummary) throws {
        try AtomicFile.write(
            summary.encoded, to: summaryPath(summary.id), draft: path.appending("draft"), durability: .none)
    }

    private var deletionPath: FilePath { path.appending("deleted") }

    /// `RecordAnswer.deletedUntil`, as a decimal number.
    func save(deletedUntil time: Int64) throws {
        try AtomicFile.write(Array("\(time)".utf8), to: deletionPath, draft: path.appending("draft"), durability: .none)
    }

    /// 0 if the file is missing or damaged.
    func loadDeletedUntil() -> Int64 {
        guard let file = try? status(deletionPath),
            let bytes = try? StreamFile(path: deletionPath).read(from: 0, to: Int(file.size))
        else { return 0 }
        return Int64(String(decoding: bytes, as: UTF8.self)) ?? 0
    }

    func create() throws { try Kernel.ensureDirectory(path.string) }

    func remove(_ id: String) {
        for file in [summaryPath(id)] + RecordStream.allCases.map({ file($0, of: id).path }) {
            _ = unsafe unlink(file.string)
        }
    }

    /// Removes the records whose summaries a crash has damaged.
    func load() throws -> [StoredRecord] {
        guard try status(path) != nil else { return [] }
        let names = try Kernel.names(in: Handle.open(path: path.string))
        return try Set(names.map { String($0.text.prefix { $0 != "." }) }).compactMap { id in
            let record = try load(id)
            if record == nil { remove(id) }
            return record
        }
    }

    private func load(_ id: String) throws -> StoredRecord? {
        guard let head = try status(summaryPath(id)) else { return nil }
        let bytes = try StreamFile(path: summaryPath(id)).read(from: 0, to: Int(head.size))
        guard let summary = try? BuildSummary(encoded: bytes), summary.id == id else { return nil }
        var record = StoredRecord(
            summary: summary, updatedAt: head.modified.seconds * 1_000 + head.modified.nanoseconds / 1_000_000)
        for stream in RecordStream.allCases {
            record.lengths[stream] = try status(file(stream, of: id).path).map { Int($0.size) }
        }
        return record
    }

    private func status(_ path: FilePath) throws -> FileStatus? {
        try Kernel.status(FileName(path.string), at: Kernel.workingDirectory)
    }
}
