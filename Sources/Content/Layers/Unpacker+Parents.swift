// The directory that an entry goes into: found inside the root, made when it is missing.
import Linux

extension Unpacker {
    /// Permissions of a directory that the archive does not describe.
    private static let impliedPermissions: UInt32 = 0o755

    func parent(of names: [[UInt8]], for entry: TarEntry) throws(LayerError) -> Directory {
        let path = EntryPath.joined(names.dropLast())
        if let lastParent, lastParent.path == path { return lastParent.directory }
        let found = try root.inside(path)
        let directory = if let found { found } else { try makeDirectories(path, for: entry) }
        try keepTime(of: directory, at: path, for: entry)
        lastParent = (path, directory)
        return directory
    }

    /// Goes down name by name; where a link stands in the way, the kernel resolves the path so far inside the root.
    func makeDirectories(_ path: [UInt8], for entry: TarEntry) throws(LayerError) -> Directory {
        var directory = try existing([], for: entry)
        var done: [[UInt8]] = []
        for name in path.split(separator: Directory.slash).map(Array.init) {
            done.append(name)
            let reached = EntryPath.joined(done)
            let status = try directory.status(of: name)
            switch status?.kind {
            case nil:
                try keepTime(of: directory, at: EntryPath.joined(done.dropLast()), for: entry)
                directory = try makeImplied(name, in: directory, path: reached, for: entry, isOpaque: false)
            case .directory?: directory = try directory.child(name)
            case .symbolicLink?: directory = try existing(reached, for: entry)
            case .character? where isLayer && status?.isWhiteout == true:
                try directory.remove(name)
                directory = try makeImplied(name, in: directory, path: reached, for: entry, isOpaque: true)
            default:
                throw refused(entry, "\(PathText.printable(reached)) is not a directory")
            }
        }
        return directory
    }

    var isLayer: Bool { form == .layer }

    private func existing(_ path: [UInt8], for entry: TarEntry) throws(LayerError) -> Directory {
        guard let directory = try root.inside(path) else {
            let top = isLayer ? "the root" : "the destination, which is `/` for the links of an archive"
            throw refused(entry, "\(PathText.printable(path)) is a link that does not resolve inside \(top)")
        }
        return directory
    }

    private func makeImplied(
        _ name: [UInt8], in directory: Directory, path: [UInt8], for entry: TarEntry, isOpaque: Bool
    ) throws(LayerError) -> Directory {
        try directory.makeDirectory(name)
        let made = try directory.child(name)
        // As `createImpliedDirectories` of moby/go-archive: root's under `--chown` too, with the parent's setgid bit.
        let setgid = isLayer ? 0 : try directory.status().permissions & 0o2000
        try made.file().setMetadata(owner: 0, group: 0, permissions: Self.impliedPermissions | setgid, attributes: [])
        if isOpaque { try made.file().markOpaque() }
        // A fixed time, so that two nodes that unpack one layer have the same tree.
        try setTimeLater(path, isLayer ? FileTime(seconds: 0) : entry.modified)
        if isLayer, !isOpaque { implied.insert(path) }
        return made
    }

    var forcedOwner: FileOwner? {
        guard case .plain(let owner) = form else { return nil }
        return owner
    }

    func refused(_ entry: TarEntry, _ reason: String) -> LayerError {
        .refused(entry: PathText.printable(entry.path), reason: reason)
    }
}
