// Keeps the times at which a mesh has refreshed steps and emptied cache mounts (MeshInternals.md#refreshes).
package import Digests
import Linux
import Mirroring
import Synchronization
package import SystemPackage
import Wire

/// `RefreshLog` maps keys to their latest times, in Unix milliseconds. A time only grows, so nodes may merge their logs in
/// any order. The file is not synced: what a crash loses comes back from the peers.
package final class RefreshLog: Sendable {
    package struct Entry: Hashable, Sendable {
        package let key: BlobDigest
        package let time: Int64

        package init(key: BlobDigest, time: Int64) {
            self.key = key
            self.time = time
        }

        /// The format, in the file and on the wire, is the 32 bytes of each key and its time as a varint.
        package static func encoded(_ entries: some Sequence<Entry>) -> [UInt8] {
            entries.reduce(into: []) { bytes, entry in
                bytes += entry.key.rawBytes
                bytes.append(signed: entry.time)
            }
        }

        /// Stops at an entry that is cut off.
        package static func all(in bytes: [UInt8]) -> [Entry] {
            var reader = ByteReader(bytes[...], varints: .canonical)
            var entries: [Entry] = []
            while let entry = try? Entry(key: reader.digest(), time: reader.signed()) { entries.append(entry) }
            return entries
        }
    }

    /// A cursor says how much of one log a reader has. It is void after a restart or a compaction.
    package struct Cursor: Hashable, Sendable {
        package var epoch: UInt32 = 0
        package var count = 0

        package init() {}
    }

    private struct State {
        var epoch = UInt32.random(in: 1 ... .max)
        var entries: [Entry] = []
        var times: [BlobDigest: Int64] = [:]
        /// Entries up to this time were dropped, and a peer must not bring them back.
        var horizon: Int64 = 0
        var listeners: [@Sendable () -> Void] = []

        /// Returns those that were news.
        mutating func add(_ offered: [Entry]) -> [Entry] {
            let start = entries.count
            for entry in offered where entry.time > max(times[entry.key] ?? 0, horizon) && entry.time <= timeMax {
                times[entry.key] = entry.time
                entries.append(entry)
            }
            return Array(entries[start...])
        }

        mutating func compact(to count: Int) {
            let latest = times.map(Entry.init).sorted { $0.time > $1.time }
            self = State(horizon: latest.dropFirst(count).first?.time ?? horizon, listeners: listeners)
            _ = add(latest)
        }
    }

    /// The encoded size of a log with the default limit is below this.
    package static let bytesMax = 8 << 20
    /// It leaves room for later refreshes.
    private static let timeMax: Int64 = 1 << 60

    private let path: FilePath
    private let keptCount: Int
    private let state = Mutex(State())

    /// - Parameter keptCount: the log grows to twice as many entries, and then drops all but the latest.
    package init(at path: FilePath, keptCount: Int = 65_536) {
        self.path = path
        self.keptCount = keptCount
        guard let stored = try? Kernel.readAll(.open(path: path.string), limit: Self.bytesMax) else { return }
        let entries = state.withLock { $0.add(Entry.all(in: stored)) }
        // Nothing may be appended to an entry that is cut off.
        if Entry.encoded(entries) != stored { rewrite(entries) }
    }

    /// Returns 0 for a key without an entry.
    package func time(of key: BlobDigest) -> Int64 { state.withLock { $0.times[key] ?? 0 } }

    /// It blocks its thread if an entry is news.
    package func note(_ entries: [Entry]) {
        let listeners = state.withLock { state -> [@Sendable () -> Void] in
            let added = state.add(entries)
            guard !added.isEmpty else { return [] }
            if state.entries.count > 2 * keptCount {
                state.compact(to: keptCount)
                rewrite(state.entries)
            } else {
                try? append(added)
            }
            return state.listeners
        }
        for listener in listeners { listener() }
    }

    /// Returns the entries that a reader lacks, and its next cursor.
    package func entries(after cursor: Cursor) -> (entries: [Entry], next: Cursor) {
        state.withLock { state in
            var next = Cursor()
            next.epoch = state.epoch
            next.count = state.entries.count
            return (Array(state.entries.dropFirst(cursor.epoch == state.epoch ? cursor.count : 0)), next)
        }
    }

    /// The listener is called after each change, and must not block.
    package func listen(_ listener: @escaping @Sendable () -> Void) { state.withLock { $0.listeners.append(listener) } }

    private func rewrite(_ entries: [Entry]) {
        try? AtomicFile.write(Entry.encoded(entries), to: path, durability: .none)
    }

    private func append(_ entries: [Entry]) throws {
        let file = try FileDescriptor.open(
            path, .writeOnly, options: [.create, .append, .closeOnExec], permissions: .ownerReadWrite)
        _ = try file.closeAfter { try file.writeAll(Entry.encoded(entries)) }
    }
}
