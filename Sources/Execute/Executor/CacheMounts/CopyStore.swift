// Keeps the copies of cache mounts in a store.
import BlobStore
import Digests
import Linux
import Sandbox
import Stages
import Synchronization
import SystemPackage

/// `CopyStore` manages the records and locks of copies, and removes surplus ones. Several processes may use one store.
/// A record changes only under its lock, which is never held while waiting for a copy.
final class CopyStore: Sendable {
    typealias Place = CacheMountCopies.Place

    let store: Store
    /// The copies on which no new step may start, so that they become idle for a transfer.
    private let gates = Mutex<[Place: Int]>([:])

    init(_ store: Store) { self.store = store }

    private var folder: CacheMountDirectory { store.cacheFolder }

    static func name(_ place: Place) -> String { CacheMountDirectory.name(of: place.directory, copy: place.number) }

    func path(_ place: Place) -> FilePath { folder.path.appending(Self.name(place)) }

    func index(_ place: Place) -> FilePath { folder.index(of: Self.name(place)) }

    func marks(_ place: Place) -> CopyMarks { CopyMarks(of: Self.name(place), in: folder) }

    func mounts() throws -> CacheMounts { try CacheMounts(path: store.prepareCaches().string) }

    // MARK: Records

    /// The records of all caches in the store.
    var records: [CacheMountRecord] {
        folder.keys.compactMap { folder.read($0).flatMap { try? CacheMountRecord(encoded: $0) } }
    }

    /// Runs `body` under the record's lock, and stores what it changed. The directory of caches must exist.
    ///
    /// - Parameter directory: is searched for copies that the record lacks.
    func update<Value>(
        _ key: CacheMountKey, directory: BlobDigest?, _ body: (inout CacheMountCopies) throws -> Value
    ) throws -> Value {
        try folder.withLock(key.digest) {
            let stored = folder.read(key.digest).flatMap { try? CacheMountRecord(encoded: $0) }
            var record = stored ?? CacheMountRecord(key: key)
            record.copies.entries.removeAll { !folder.contains(Self.name($0.place)) }
            if let directory {
                adopt(directory, into: &record.copies, count: stored == nil ? CacheMountDirectory.copiesMax : 1)
            }
            for entry in record.copies.entries where entry.copy.generation >= 0 && marks(entry.place).mayHaveLostWrites
            {
                record.copies[entry.place] = Self.damaged(entry.place)
            }
            record.copies.endReservations(before: FileTime.present.unixMilliseconds)
            let value = try body(&record.copies)
            if record != stored, stored != nil || !record.copies.entries.isEmpty {
                try folder.write(key.digest, record.encoded, copies: record.copies.entries.map { Self.name($0.place) })
            }
            return value
        }
    }

    /// A directory without an entry has lost its record if it has marks, and no step may count on its writes. One without
    /// marks was never tracked, and has all writes until now. Only a step can name its record, so no migration adds it.
    private func adopt(_ directory: BlobDigest, into copies: inout CacheMountCopies, count: Int) {
        for place in (0..<count).map({ Place(directory: directory, number: $0) })
        where copies[place] == nil && folder.contains(Self.name(place)) {
            var copy = CacheMountCopy()
            copy.untrackedUntil = marks(place).exist ? nil : FileTime.present.unixMilliseconds
            copies[place] = CacheMountCopies.Entry(place: place, copy: copy, head: .random(), usedAt: 1)
        }
    }

    // MARK: Locks

    /// Nil while the copy is in use in a way that excludes this one, and for one that turns out to be damaged: its
    /// update was cut short, or another program has changed it.
    ///
    /// - Parameter mayBeBehind: otherwise it is also nil until `CopyCheckpoints.catchUp`.
    func lease(
        _ place: Place, exclusive: Bool, of copies: inout CacheMountCopies, in mounts: CacheMounts,
        mayBeBehind: Bool = false
    ) throws -> CacheMounts.Lease? {
        try noteDeadUsers(of: place, in: &copies, mounts)
        guard mayBeBehind || copies[place]?.log.isBehind != true,
            let lease = try mounts.lease(Self.name(place), exclusive: exclusive)
        else { return nil }
        guard copies[place]?.isUpdating == true || marks(place).findsChange() else { return lease }
        copies[place] = Self.damaged(place)
        return nil
    }

    /// If nobody holds the copy's lock, the users in its log were killed, and are marked as ended.
    func noteDeadUsers(of place: Place, in copies: inout CacheMountCopies, _ mounts: CacheMounts) throws {
        guard var entry = copies[place], !entry.log.users.isEmpty,
            let alone = try mounts.lease(Self.name(place), exclusive: true)
        else { return }
        alone.end()
        for index in entry.log.users.indices { entry.log.users[index].flags.insert(.hasEnded) }
        copies[place] = entry
    }

    /// Excludes other threads and processes from the copy's notes. It must not be called under the lock of a record.
    func withNotes<Value>(of place: Place, _ body: () throws -> Value) throws -> Value {
        try folder.withLock(BlobDigest(of: Array(Self.name(place).utf8)), body)
    }

    /// Returns an entry that no step gets, and that is removed with the next surplus copies.
    static func damaged(_ place: Place) -> CacheMountCopies.Entry {
        CacheMountCopies.Entry(place: place, copy: CacheMountCopy(generation: -1), head: .random(), usedAt: 0)
    }

    /// Makes the directory of a further copy. The caller adds its entry.
    func create(
        in directory: BlobDigest, _ request: CacheMounts.Request, exclusive: Bool, in mounts: CacheMounts
    ) throws -> (place: Place, lease: CacheMounts.Lease) {
        for place in (0..<CacheMountDirectory.copiesMax).map({ Place(directory: directory, number: $0) })
        where !folder.contains(Self.name(place)) {
            try marks(place).beginWrites()
            guard let lease = try mounts.lease(Self.name(place), exclusive: exclusive, creating: request) else {
                continue
            }
            try? Kernel.remove(try FileName(index(place).string), at: Kernel.workingDirectory)
            for note in CacheMountDirectory.Note.allCases { try folder.write(note, of: Self.name(place), nil) }
            return (place, lease)
        }
        throw SandboxError.host("all \(CacheMountDirectory.copiesMax) copies of a cache mount are in use")
    }

    func isGated(_ place: Place) -> Bool { gates.withLock { $0[place] != nil } }

    /// Steps of this process do not start on the copy while `body` runs.
    func gating<Value>(_ place: Place, _ body: () async throws -> Value) async rethrows -> Value {
        gates.withLock { $0[place, default: 0] += 1 }
        defer { gates.withLock { $0[place] = $0[place].flatMap { $0 > 1 ? $0 - 1 : nil } } }
        return try await body()
    }

    /// A copy that can't be removed stays until eviction.
    func removeSurplus(of key: CacheMountKey, in mounts: CacheMounts) {
        let detached = try? update(key, directory: nil) { copies in
            try copies.surplus(now: FileTime.present.unixMilliseconds).compactMap { place -> FilePath? in
                guard let lease = try mounts.lease(Self.name(place), exclusive: true) else { return nil }
                defer { withExtendedLifetime(lease) {} }
                copies[place] = nil
                return try folder.detach(Self.name(place))
            }
        }
        for path in detached ?? [] { try? Kernel.removeTree(try FileName(path.string)) }
    }
}
