// A small index on disk from git's blob ids to SHA-256, so that an unchanged blob is never read again.
import GoCompat
import Synchronization
package import SystemPackage

/// Shared by all builds of a user; see `RecordFile`.
package final class BlobHashes: Sendable {
    /// Records on disk: 40 MB.
    package static let recordsMax = 500_000
    /// The value: SHA-256, and the length of the id.
    static let shape = RecordShape(
        magic: "weft blob id to sha256, version 2\n", keyWords: 4, valueWords: 5, recordsMax: recordsMax)

    private let file: RecordFile
    private let known: Mutex<RecordTable>
    /// By the first missing file. Images that copy the same files at the same time wait for one of them to read those.
    private let turns = Mutex<[ObjectID: Turn]>([:])

    private final class Turn: Sendable { let lock = Mutex(()) }

    /// Opens or makes the index in `cacheDirectory`, which must exist.
    package init(cacheDirectory: FilePath) throws {
        file = RecordFile(Self.shape, path: cacheDirectory.appending("blob-sha256"))
        known = Mutex(try file.load())
    }

    /// SHA-256 of each file's content (a link's content is its target), read from `contents` where unknown.
    package func digests(of files: [TreeFile], from contents: some FileContents) throws -> [ContentDigest] {
        if let first = missing(among: files).first?.id {
            let turn = turns.withLock { turns in
                if turns[first] == nil { turns[first] = Turn() }
                return turns[first]
            }
            defer { turns.withLock { $0[first] = nil } }
            try turn?.lock.withLock { _ in try read(missing(among: files), from: contents) }
        }
        return try known.withLock { known in
            try files.map { file in
                guard let digest = Self.digest(of: file.id, in: known) else {
                    throw FileTreeError.changedWhileRead(path: GoPath.text(file.path))
                }
                return digest
            }
        }
    }

    private func missing(among files: [TreeFile]) -> [TreeFile] {
        var wanted: Set<ObjectID> = []
        return known.withLock { known in
            files.filter { Self.digest(of: $0.id, in: known) == nil && wanted.insert($0.id).inserted }
        }
    }

    private func read(_ files: [TreeFile], from contents: some FileContents) throws {
        guard !files.isEmpty else { return }
        var sink = HashingSink()
        try contents.read(files, into: &sink)
        try add(zip(files.map(\.id), sink.finish()))
    }

    /// Nil unless all of them were read before.
    func knownDigests(of ids: [ObjectID]) -> [ContentDigest]? {
        known.withLock { known in
            var digests: [ContentDigest] = []
            digests.reserveCapacity(ids.count)
            for id in ids {
                guard let digest = Self.digest(of: id, in: known) else { return nil }
                digests.append(digest)
            }
            return digests
        }
    }

    private static func digest(of id: ObjectID, in known: borrowing RecordTable) -> ContentDigest? {
        guard let place = known.value(of: id.words), known.words[place + 4] == UInt64(id.byteCount) else { return nil }
        return known.digest(at: place)
    }

    private func add(_ found: some Sequence<(ObjectID, ContentDigest)>) throws {
        let records = found.map { id, digest in (id.words, (0..<4).map { digest.words[$0] } + [UInt64(id.byteCount)]) }
        known.withLock { known in
            for (key, value) in records { known.insert(key, value) }
        }
        try file.append(records.flatMap { RecordTable.record(Self.shape, $0, $1) })
    }
}
