// Walks an overlay's upper directory in the order of a layer and writes its entries.
import Linux

// Safety: the copy buffer belongs to one object, which frees it once.

/// Order: a directory, its opaque mark, its whiteouts (OCI image-spec, layer.md: before their siblings), then the rest
/// in byte order of the paths as the archive spells them, so that `a.b` stands before `a/` and both before `a0`.
@safe final class LayerWalk {
    private let cursor: TreeCursor
    private(set) var entryCount: Int64 = 0
    private let writer: TarWriter
    private let times: LayerTimes
    private let limits: LayerLimits
    private let checkpoint: Checkpoint
    /// Path of the current directory, with its slash; empty at the top.
    private var prefix: [UInt8] = []
    /// First path of every file that has several names.
    private var firstPaths: [FileStatus.Identity: [UInt8]] = [:]
    private let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: 256 << 10, alignment: 4096)

    private struct Item {
        let name: [UInt8]
        /// Nil for a regular file: it is opened anyway and asked then.
        let status: FileStatus?
    }

    init(
        _ root: Directory, _ writer: TarWriter, times: LayerTimes, limits: LayerLimits, checkpoint: @escaping Checkpoint
    ) {
        cursor = TreeCursor(at: root)
        self.writer = writer
        self.times = times
        self.limits = limits
        self.checkpoint = checkpoint
    }

    deinit { unsafe buffer.deallocate() }

    func run() throws {
        var levels = [(items: try begin(cursor.current), prefixCount: 0)]
        while var level = levels.popLast() {
            guard let item = level.items.popLast() else {
                if !levels.isEmpty { try cursor.ascend() }
                continue
            }
            prefix.removeSubrange(level.prefixCount...)
            levels.append(level)
            try checkpoint()
            guard item.status?.kind == .directory else {
                try write(item, in: cursor.current)
                continue
            }
            try cursor.descend(item.name)
            prefix += item.name + [Directory.slash]
            try writeDirectory(cursor.current)
            levels.append((try begin(cursor.current), prefix.count))
        }
    }

    /// Writes the opaque mark and the whiteouts of the current directory; the other items, last first.
    private func begin(_ directory: Directory) throws -> [Item] {
        if try directory.file().isOpaque { try writeMark(WhiteoutName.opaque, directory.status()) }
        var items = try list(directory)
        let keptCount = items.partition { $0.status?.isWhiteout == true }
        for item in items[keptCount...].sorted(by: { $0.name.precedes($1.name) }) {
            if let status = item.status { try writeMark(WhiteoutName.prefix + item.name, status) }
        }
        let keys = items[..<keptCount].map { $0.status?.kind == .directory ? $0.name + [Directory.slash] : $0.name }
        return keys.indices.sorted { keys[$1].precedes(keys[$0]) }.map { items[$0] }
    }

    private func list(_ directory: Directory) throws -> [Item] {
        try directory.entries(atMost: limits.entries).compactMap { entry in
            guard !entry.name.starts(with: WhiteoutName.prefix) else {
                throw LayerError.unfit(
                    path: PathText.printable(prefix + entry.name),
                    reason: "names that begin with .wh. are reserved for whiteouts")
            }
            if entry.kind == .regular { return Item(name: entry.name, status: nil) }
            return try directory.status(of: entry.name).map { Item(name: entry.name, status: $0) }
        }
    }

    /// Whiteouts bear the mode and owner that other engines give them; only their name counts.
    private func writeMark(_ name: [UInt8], _ status: FileStatus) throws {
        try begin(
            TarEntry(
                path: prefix + name, kind: .regular, permissions: 0, owner: 0, group: 0, modified: time(status)))
    }

    private func writeDirectory(_ directory: Directory) throws {
        var entry = describe(try directory.status(), path: prefix, kind: .directory)
        entry.attributes = try directory.file().carriedAttributes()
        try begin(entry)
    }

    private func write(_ item: Item, in directory: Directory) throws {
        let path = prefix + item.name
        guard let status = item.status, status.kind != .regular else {
            return try writeFile(item.name, path: path, in: directory)
        }
        if try writeLink(to: status, path: path) { return }
        switch status.kind {
        case .symbolicLink:
            let target = try directory.target(ofLink: item.name, atMost: limits.pathBytes)
            try begin(describe(status, path: path, kind: .symbolicLink(target: target)))
        case .character: try begin(describe(status, path: path, kind: .character(status.device)))
        case .block: try begin(describe(status, path: path, kind: .block(status.device)))
        case .fifo: try begin(describe(status, path: path, kind: .fifo))
        case .regular, .socket, .directory: break
        }
    }

    /// Writes a hard link when a name of the same file was written; false when this is the first one.
    ///
    /// The link repeats the capabilities of `file`: container engines chown every entry, which clears them.
    private func writeLink(to status: FileStatus, path: [UInt8], file: OpenFile? = nil) throws -> Bool {
        guard status.linkCount > 1 else { return false }
        if let first = firstPaths[status.identity] {
            var entry = describe(status, path: path, kind: .hardLink(target: first))
            entry.attributes = try file?.capabilities() ?? []
            try begin(entry)
            return true
        }
        if status.kind != .socket { firstPaths[status.identity] = path }
        return false
    }

    private func writeFile(_ name: [UInt8], path: [UInt8], in directory: Directory) throws {
        let file = try directory.openFile(name)
        let status = try file.status()
        guard status.kind == .regular else { throw changed(path) }
        if try writeLink(to: status, path: path, file: file) { return }
        var entry = describe(status, path: path, kind: .regular)
        entry.size = status.size
        entry.attributes = try file.carriedAttributes()
        try begin(entry)
        var rest = status.size
        while rest > 0 {
            try checkpoint()
            let wanted = unsafe UnsafeMutableRawBufferPointer(rebasing: buffer[..<Int(min(rest, Int64(buffer.count)))])
            let count = try unsafe file.read(into: wanted)
            guard count > 0 else { throw changed(path) }
            try unsafe writer.append(UnsafeRawBufferPointer(rebasing: buffer[..<count]))
            rest -= Int64(count)
        }
    }

    private func begin(_ entry: TarEntry) throws {
        guard entry.path.count <= limits.pathBytes else {
            throw LayerError.exceeded(
                limit: "the length of a path", allowed: Int64(limits.pathBytes), entry: PathText.printable(entry.path))
        }
        entryCount += 1
        guard entryCount <= limits.entries else {
            throw LayerError.exceeded(
                limit: "the number of entries", allowed: limits.entries, entry: PathText.printable(entry.path))
        }
        try writer.begin(entry)
    }

    private func describe(_ status: FileStatus, path: [UInt8], kind: TarEntry.Kind) -> TarEntry {
        TarEntry(
            path: path, kind: kind, permissions: status.permissions, owner: Int64(status.owner),
            group: Int64(status.group), modified: time(status))
    }

    private func time(_ status: FileStatus) -> FileTime { times.time(of: status.modified.seconds) }

    private func changed(_ path: [UInt8]) -> LayerError {
        .unfit(path: PathText.printable(path), reason: "it changed while it was being read")
    }
}
