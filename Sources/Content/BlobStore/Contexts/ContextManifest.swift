// The entries of a build context as they are written to disk, and the difference between two versions of it.

import Digests
import GoCompat
import SystemPackage
import Wire

package struct ContextManifest: Equatable, Sendable {
    package struct Entry: Equatable, Sendable {
        package enum Kind: UInt8, Sendable { case directory, file, link, fifo }

        /// Relative to the context, whose own path is empty.
        package let path: [UInt8]
        package let kind: Kind
        package let mode: UInt32
        /// The modification time in Unix seconds.
        package let seconds: Int64
        /// Equal only for equal contents; empty for a directory.
        package let content: [UInt8]

        package init(path: [UInt8], kind: Kind, mode: UInt32, seconds: Int64, content: [UInt8] = []) {
            (self.path, self.kind, self.mode, self.seconds, self.content) = (path, kind, mode, seconds, content)
        }
    }

    /// Numbers are indices of the newer version's entries.
    package struct Difference: Equatable {
        /// Ascending: the entries to write, with every directory above a written or removed one, and the root.
        package var written: [Int] = []
        /// Files that differ only in their time.
        var retimed: [Int] = []
        /// The topmost paths that only the older version has.
        package var removed: [[UInt8]] = []
        /// Paths at which an older entry is in the way of a written one.
        var replaced: [[UInt8]] = []
    }

    private static let record = SealedRecord(kind: "context", version: 1, bytesMax: 1 << 30) { _ in }

    /// The files in the order in which they were given, then all directories, the root included.
    package let entries: [Entry]

    /// - Parameters:
    ///   - times: of directories. The others have the time `now`.
    ///   - modes: of directories, which then exist even if they are empty. The others have the mode 0755.
    package init(files: [Entry], times: [[UInt8]: Int64], modes: [[UInt8]: UInt32] = [:], now: Int64) {
        let directories = GoPath.ancestors(of: files.map(\.path) + modes.keys).union(modes.keys)
        entries =
            files
            + directories.sorted { $0.lexicographicallyPrecedes($1) }.map {
                Entry(path: $0, kind: .directory, mode: modes[$0] ?? 0o755, seconds: times[$0] ?? now)
            }
    }

    /// Nil when this version has a path twice, so that it cannot be written.
    ///
    /// - Parameter canRetime: false lists a file with another time as written.
    func difference(from old: ContextManifest, canRetime: Bool) -> Difference? {
        let places = Dictionary(zip(entries.map(\.path), entries.indices)) { first, _ in first }
        guard places.count == entries.count else { return nil }
        var difference = Difference()
        var isKept = [Bool](repeating: false, count: entries.count)
        for before in old.entries {
            guard let place = places[before.path] else {
                let parent = places[GoPath.parent(of: before.path)].map { entries[$0].kind }
                if parent == .directory { difference.removed.append(before.path) }
                continue
            }
            let entry = entries[place]
            if entry == before {
                isKept[place] = true
            } else if entry.kind == .directory, before.kind == .directory {
                continue
            } else if canRetime, (entry.kind, entry.mode, entry.content) == (before.kind, before.mode, before.content) {
                isKept[place] = true
                difference.retimed.append(place)
            } else {
                difference.replaced.append(entry.path)
            }
        }
        let changed = entries.indices.filter { !isKept[$0] }.map { entries[$0].path } + difference.removed
        for place in GoPath.ancestors(of: changed).compactMap({ places[$0] }) { isKept[place] = false }
        difference.written = entries.indices.filter { !isKept[$0] }
        return difference
    }

    /// The `count` lowest hashes of the files, ascending. Similar contexts share most of them (MinHash).
    func sample(_ count: Int, by hash: (Entry) -> UInt64) -> [UInt64] {
        var lowest: [UInt64] = []
        for entry in entries where entry.kind != .directory {
            let value = Mixing.spread(hash(entry))
            guard lowest.count < count || value < lowest[count - 1] else { continue }
            lowest = Array((lowest + [value]).sorted().prefix(count))
        }
        return lowest
    }
}

extension ContextManifest {
    /// The contents of its file.
    func sealed() throws -> [UInt8] {
        var bytes: [UInt8] = []
        for entry in entries {
            bytes.append(entry.kind.rawValue)
            bytes.append(varint: UInt64(entry.mode))
            bytes.append(varint: entry.seconds.zigzag)
            bytes.append(lengthPrefixed: entry.path)
            bytes.append(lengthPrefixed: entry.content)
        }
        return try Self.record.sealed(bytes)
    }

    /// Nil when the file is missing or damaged.
    init?(at path: FilePath) {
        guard let bytes = Self.record.read(path) else { return nil }
        var (reader, entries) = (ByteReader(bytes[...], varints: .canonical), [Entry]())
        while !reader.isAtEnd {
            guard let kind = try? Entry.Kind(rawValue: reader.byte()), let mode = try? UInt32(exactly: reader.varint()),
                let time = try? reader.varint(), let path = try? reader.lengthPrefixed(),
                let content = try? reader.lengthPrefixed()
            else { return nil }
            entries.append(
                Entry(
                    path: Array(reader[path]), kind: kind, mode: mode, seconds: Int64(zigzag: time),
                    content: Array(reader[content])))
        }
        self.entries = entries
    }
}
