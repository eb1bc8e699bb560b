// The files that clients sent for earlier builds, so that unchanged ones are not asked for again.
import FileTrees
import Synchronization
package import SystemPackage

/// The disk that holds the packs. It may delete any that is not pinned.
package protocol PackStorage: Sendable {
    /// Gives a new path in a directory that exists, after making space for `byteCount` bytes.
    func newPath(for byteCount: Int) async -> FilePath
    /// The files stay while the result lives.
    func pin(_ paths: [FilePath]) throws -> any Sendable
}

package final class ContextCache: Sendable {
    struct Limits: Sendable {
        var bytes = 8 << 30
        var entries = 2_000_000
        var packs = 4_096
    }

    /// Bytes, because strings with different bytes can be equal.
    struct Key: Hashable, Sendable {
        private let parts: [[UInt8]]
        let owner: String
        /// buildx's key is the name of the directory, a colon, and an ID of its installation.
        let name: String

        init(owner: String, sharedKey: String, directory: String) {
            parts = [owner, sharedKey, directory].map { Array($0.utf8) }
            self.owner = owner
            name = String((sharedKey.isEmpty ? directory : sharedKey).prefix { $0 != ":" }.prefix(200))
        }
    }

    /// All that a list tells of a file's bytes.
    struct Stamp: Hashable, Sendable {
        let path: PathBytes
        let byteCount: Int
        let modifiedNanoseconds: Int64
        let permissions: UInt32

        /// tar, Nix and npm give files with different bytes the same whole second.
        fileprivate var isTrusted: Bool { modifiedNanoseconds % 1_000_000_000 != 0 }
    }

    private struct PackRecord {
        let pack: Pack
        let key: Key
        let byteCount: Int
        /// Of the files that it came with; later packs may have replaced some.
        let paths: [PathBytes]
        var currentCount: Int
        var lastUse: Int
    }

    private struct State {
        var files: [Key: [PathBytes: (stamp: Stamp, file: PackedFile)]] = [:]
        var packs: [ObjectIdentifier: PackRecord] = [:]
        var (byteCount, entryCount, clock) = (0, 0, 0)

        /// The least recently used pack of the owner who takes most of a limit that is exceeded.
        func victim(_ limits: Limits) -> ObjectIdentifier? {
            guard byteCount > limits.bytes || entryCount > limits.entries || packs.count > limits.packs else {
                return nil
            }
            let sizes = packs.values.map {
                (
                    $0.key.owner,
                    byteCount > limits.bytes ? $0.byteCount : entryCount > limits.entries ? $0.paths.count : 1
                )
            }
            let totals = Dictionary(sizes, uniquingKeysWith: +)
            func rank(_ pack: PackRecord) -> (Int, Int) { (-totals[pack.key.owner, default: 0], pack.lastUse) }
            return packs.min { rank($0.value) < rank($1.value) }?.key
        }

        mutating func remove(_ id: ObjectIdentifier) -> Pack? {
            guard let record = packs.removeValue(forKey: id) else { return nil }
            for path in record.paths where files[record.key]?[path]?.file.pack === record.pack {
                files[record.key]?[path] = nil
            }
            if files[record.key]?.isEmpty == true { files[record.key] = nil }
            byteCount -= record.byteCount
            entryCount -= record.paths.count
            return record.pack
        }
    }

    let turns: TransferTurns<Key>
    let storage: any PackStorage
    private let limits: Limits
    private let state = Mutex(State())

    package convenience init(storage: any PackStorage) {
        self.init(limits: Limits(), turns: TransferTurns(), storage: storage)
    }

    init(limits: Limits, turns: TransferTurns<Key>, storage: any PackStorage) {
        (self.limits, self.turns, self.storage) = (limits, turns, storage)
    }

    /// The files of an owner's packs, each with the name of its context. Some may have been evicted.
    package func packs(of owner: String) -> [FilePath: String] {
        state.withLock { state in
            Dictionary(state.packs.values.filter { $0.key.owner == owner }.map { ($0.pack.path, $0.key.name) }) { $1 }
        }
    }

    /// One answer for each stamp, and the pin of their packs. Packs that were evicted are forgotten.
    func files(_ stamps: [Stamp], of key: Key) throws -> (files: [PackedFile?], pin: any Sendable) {
        let files = lookUp(stamps, of: key)
        let packs = Dictionary(files.compactMap { $0.map { (ObjectIdentifier($0.pack), $0.pack) } }) { $1 }
        let pin = try storage.pin(packs.values.map(\.path))
        let evicted = packs.filter { !$1.exists }
        state.withLock { state in for id in evicted.keys { _ = state.remove(id) } }
        return (files.map { $0.flatMap { evicted[ObjectIdentifier($0.pack)] == nil ? $0 : nil } }, pin)
    }

    private func lookUp(_ stamps: [Stamp], of key: Key) -> [PackedFile?] {
        state.withLock { state in
            state.clock += 1
            let (known, now) = (state.files[key] ?? [:], state.clock)
            return stamps.map { stamp in
                guard let entry = known[stamp.path], entry.stamp == stamp else { return nil }
                state.packs[ObjectIdentifier(entry.file.pack)]?.lastUse = now
                return entry.file
            }
        }
    }

    /// - Parameter files: all in one pack of `byteCount` bytes, each path once.
    func keep(_ files: [(stamp: Stamp, file: PackedFile)], packBytes byteCount: Int, of key: Key) {
        let files = files.filter { $0.stamp.isTrusted && $0.stamp.byteCount == $0.file.byteCount }
        guard let pack = files.first?.file.pack, byteCount <= limits.bytes, files.count <= limits.entries else {
            return
        }
        // Released after the lock, since that removes their files.
        var removed: [Pack?] = []
        state.withLock { state in
            for entry in files {
                guard let old = state.files[key, default: [:]].updateValue(entry, forKey: entry.stamp.path) else {
                    continue
                }
                let id = ObjectIdentifier(old.file.pack)
                state.packs[id]?.currentCount -= 1
                if state.packs[id]?.currentCount == 0 { removed.append(state.remove(id)) }
            }
            state.clock += 1
            state.packs[ObjectIdentifier(pack)] = PackRecord(
                pack: pack, key: key, byteCount: byteCount, paths: files.map(\.stamp.path), currentCount: files.count,
                lastUse: state.clock)
            state.byteCount += byteCount
            state.entryCount += files.count
            while let victim = state.victim(limits) { removed.append(state.remove(victim)) }
        }
    }
}
