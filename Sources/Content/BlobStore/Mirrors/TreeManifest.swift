// Describes a build context or a layer as it is written to disk, and compares two versions of it.

import GoCompat
package import Linux
import SystemPackage
import Wire

/// A manifest lists every entry of a tree with its metadata and a key for its content, so two versions can be compared
/// without reading their files.
package struct TreeManifest: Equatable, Sendable {
    package struct Entry: Equatable, Sendable {
        package enum Kind: UInt8, Sendable { case directory, file, link, fifo }

        /// Relative to the root, whose own path is empty.
        package let path: [UInt8]
        package let kind: Kind
        package let mode: UInt32
        let owner: FileOwner
        package fileprivate(set) var modified: FileTime
        /// Equal only for equal contents; empty for a directory.
        package let content: [UInt8]

        package init(
            path: [UInt8], kind: Kind, mode: UInt32, owner: FileOwner = .root, seconds: Int64, content: [UInt8] = []
        ) {
            self.path = path
            self.kind = kind
            self.mode = mode
            self.owner = owner
            modified = FileTime(seconds: seconds)
            self.content = content
        }
    }

    /// A difference says how to turn one version into a newer one. Its numbers are indices of the newer version's
    /// entries.
    struct Difference: Equatable {
        /// Ascending: the entries to write, with every directory above a written or removed one, and the root.
        var written: [Int] = []
        /// Files that differ only in their time.
        var retimed: [Int] = []
        /// The topmost paths that only the older version has.
        var removed: [[UInt8]] = []
        /// Paths at which an older entry is in the way of a written one.
        var replaced: [[UInt8]] = []
    }

    private static let record = SealedRecord(kind: "context", version: 1, bytesMax: 1 << 30) { _ in }

    /// In the kind's byte: a user and a group follow the mode, and nanoseconds follow the content.
    private static let ownerFlag: UInt8 = 0x80
    private static let fractionFlag: UInt8 = 0x40

    /// One of them is the root.
    package let entries: [Entry]

    init(entries: [Entry]) { self.entries = entries }

    /// Puts all directories after `files`.
    ///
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

    /// - Parameter times: by path.
    func retimed(to times: [[UInt8]: FileTime]) -> TreeManifest {
        var entries = entries
        for index in entries.indices { entries[index].modified = times[entries[index].path] ?? entries[index].modified }
        return TreeManifest(entries: entries)
    }

    /// Nil when this version has a path twice, so that it cannot be written.
    func difference(from old: TreeManifest) -> Difference? {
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
            } else if (entry.kind, entry.mode, entry.owner, entry.content)
                == (before.kind, before.mode, before.owner, before.content)
            {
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
}

extension TreeManifest {
    /// The contents of its file.
    func sealed() throws -> [UInt8] {
        var bytes: [UInt8] = []
        for entry in entries {
            let hasFraction = entry.modified.nanoseconds != 0
            bytes.append(
                entry.kind.rawValue | (entry.owner == .root ? 0 : Self.ownerFlag)
                    | (hasFraction ? Self.fractionFlag : 0))
            bytes.append(varint: UInt64(entry.mode))
            if entry.owner != .root { bytes.append(varint: UInt64(entry.owner.uid) << 32 | UInt64(entry.owner.gid)) }
            bytes.append(varint: entry.modified.seconds.zigzag)
            bytes.append(lengthPrefixed: entry.path)
            bytes.append(lengthPrefixed: entry.content)
            if hasFraction { bytes.append(varint: UInt64(entry.modified.nanoseconds)) }
        }
        return try Self.record.sealed(bytes)
    }

    /// Nil when the file is missing or damaged.
    init?(at path: FilePath) {
        guard let bytes = Self.record.read(path) else { return nil }
        var reader = ByteReader(bytes[...], varints: .canonical)
        var entries = [Entry]()
        while !reader.isAtEnd {
            guard let code = try? reader.byte(),
                let kind = Entry.Kind(rawValue: code & ~(Self.ownerFlag | Self.fractionFlag)),
                let mode = try? UInt32(exactly: reader.varint()),
                let ids = code & Self.ownerFlag == 0 ? 0 : try? reader.varint(),
                let time = try? reader.varint(), let path = try? reader.lengthPrefixed(),
                let content = try? reader.lengthPrefixed(),
                let fraction = code & Self.fractionFlag == 0 ? 0 : try? reader.varint()
            else { return nil }
            entries.append(
                Entry(
                    path: Array(reader[path]), kind: kind, mode: mode,
                    owner: FileOwner(uid: UInt32(ids >> 32), gid: UInt32(truncatingIfNeeded: ids)),
                    seconds: Int64(zigzag: time),
                    content: Array(reader[content])))
            entries[entries.count - 1].modified.nanoseconds = Int64(clamping: fraction)
        }
        self.entries = entries
    }
}
