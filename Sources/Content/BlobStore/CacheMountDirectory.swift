// Manages the files beside the copies of cache mounts: a record for each cache, and notes on the files of each copy.
package import Digests
import Layers
package import SystemPackage

/// This is the store's directory of cache mounts, in which a copy is the directory `DIGEST` or `DIGEST-NUMBER`. The
/// store reads only the first line of a record, which names the copies: a record whose copies were all evicted is
/// removed.
package struct CacheMountDirectory: Sendable {
    /// A note is a file that belongs to a copy. It is on the disk whenever the copy's files are.
    package enum Note: String, CaseIterable, Sendable {
        case inventory = ".inventory"
        case inputs = ".inputs"
    }

    /// The most copies that one cache may have.
    package static let copiesMax = 64
    /// The suffixes of the files that belong to a copy.
    private static let suffixes = [".index"] + Note.allCases.map(\.rawValue) + CopyMarks.suffixes

    package let path: FilePath
    private let work: WorkArea
    private let record: SealedRecord
    private let notes: SealedRecord
    let syncs = BackgroundSyncs()

    init(path: FilePath, work: WorkArea, log: @escaping @Sendable (String) -> Void) {
        self.path = path
        self.work = work
        record = SealedRecord(kind: "cache-copies", version: 1, bytesMax: 32 << 20, log: log)
        notes = SealedRecord(kind: "cache-note", version: 1, bytesMax: 1 << 30, log: log)
    }

    package static func name(of directory: BlobDigest, copy number: Int) -> String {
        number == 0 ? directory.hex : "\(directory.hex)-\(number)"
    }

    package func contains(_ copy: String) -> Bool { Disk.isDirectory(path.appending(copy)) }

    package func index(of copy: String) -> FilePath { path.appending(copy + ".index") }

    /// Walks through the copy.
    package func usage(of copy: String) -> (bytes: Int64, files: Int64) {
        let usage = TreeUsages.walk(path.appending(copy))
        return (usage.bytes, usage.inodes)
    }

    /// Moves a copy whose lock the caller holds into the work area, and gives its new place.
    package func detach(_ copy: String) throws -> FilePath {
        let place = work.temporaryPath("cache")
        try Disk.rename(path.appending(copy), to: place)
        for suffix in Self.suffixes + [".lock"] { try? Disk.remove(path.appending(copy + suffix)) }
        return place
    }

    // MARK: Notes

    package func read(_ note: Note, of copy: String) -> [UInt8]? { notes.read(path.appending(copy + note.rawValue)) }

    /// - Parameter body: nil removes it.
    package func write(_ note: Note, of copy: String, _ body: [UInt8]?) throws {
        let file = path.appending(copy + note.rawValue)
        guard let body else { return try Disk.remove(file) }
        try Disk.replace(file, with: notes.sealed(body), draft: work.temporaryPath("note"))
    }

    /// Puts the copy's notes and its cache's record on the disk.
    func sync(_ copy: String, key: BlobDigest) throws {
        let files = Note.allCases.map { path.appending(copy + $0.rawValue) } + [file(key)]
        for file in files where Disk.status(file) != nil { try Disk.sync(file) }
        try Disk.sync(path)
    }

    // MARK: Records

    /// The keys of all records.
    package var keys: [BlobDigest] { names(ending: ".copies").compactMap { BlobDigest(hex: $0) } }

    package func hasRecord(_ key: BlobDigest) -> Bool { Disk.modified(file(key)) != nil }

    /// Locks the record against other threads and processes. The directory must exist.
    package func withLock<Value>(_ key: BlobDigest, _ body: () throws -> Value) throws -> Value {
        let lock = try FileLock.wait(path.appending(".\(key.hex).lock")) {}
        defer { lock.removeFile() }
        return try body()
    }

    package func read(_ key: BlobDigest) -> [UInt8]? { parts(key).map { Array($0.body) } }

    package func write(_ key: BlobDigest, _ body: [UInt8], copies: [String]) throws {
        let bytes = Array((copies.joined(separator: " ") + "\n").utf8) + body
        try Disk.replace(file(key), with: record.sealed(bytes), draft: work.temporaryPath("copies"))
    }

    /// Removes the records, indexes and marks of copies that are gone.
    func removeOrphans() {
        for suffix in Self.suffixes {
            for copy in names(ending: suffix) where !contains(copy) { try? Disk.remove(path.appending(copy + suffix)) }
        }
        for key in keys {
            try? withLock(key) {
                if parts(key)?.copies.contains(where: contains) != true { try Disk.remove(file(key)) }
            }
        }
    }

    private func parts(_ key: BlobDigest) -> (copies: [String], body: ArraySlice<UInt8>)? {
        guard let bytes = record.read(file(key)), let end = bytes.firstIndex(of: UInt8(ascii: "\n")) else { return nil }
        return (
            String(decoding: bytes[..<end], as: UTF8.self).split(separator: " ").map(String.init), bytes[(end + 1)...]
        )
    }

    /// Returns the file names that end in `suffix`, with the suffix removed.
    private func names(ending suffix: String) -> [String] {
        ((try? Directory(path).names()) ?? []).map { String(decoding: $0, as: UTF8.self) }
            .filter { $0.hasSuffix(suffix) }.map { String($0.dropLast(suffix.count)) }
    }

    private func file(_ key: BlobDigest) -> FilePath { path.appending(key.hex + ".copies") }
}
