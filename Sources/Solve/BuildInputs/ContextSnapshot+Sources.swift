// Snapshots of contexts: of a list of entries, on the client or on a node, and of the files of a commit.
import BlobStore
import Digests
package import Fetching
package import FileTrees
import Git
import GoCompat
import Linux
package import Stages
import SystemPackage

extension ContextSnapshot {
    /// - Parameter contents: is asked for each entry's `treeFile`.
    package init(_ context: ShippedContext, from contents: some FileContents) {
        let now = CheckoutTimes.now
        // A node checks the git ID of a file only when it reads it, so both names count.
        let files = context.entries.map {
            TreeManifest.Entry(
                $0.path, $0.kind, mode: $0.permissions, seconds: CheckoutTimes.past($0.modified ?? now, now: now),
                content: $0.digest.rawBytes + ($0.objectID ?? []))
        }
        let times = context.folders.map { ($0.path, CheckoutTimes.past($0.modified, now: now)) }
        // Only folders with permissions are in the name, so no other may hide one.
        let modes = context.folders.compactMap { folder in folder.permissions.map { (folder.path, $0) } }
        let manifest = TreeManifest(
            files: files, times: Dictionary(times) { first, _ in first },
            modes: Dictionary(modes) { first, _ in first }, now: now)
        let tree = WritableTree(manifest) { indices, directory in
            let wanted = try indices.prefix { $0 < files.count }.map { try context.entries[$0].treeFile() }
            try manifest.write(indices, reading: wanted, from: contents, into: directory)
        }
        self.init(tree) {
            context.entries.map(\.digest)
        } store: { indices, sink in
            try contents.read(indices.map { try context.entries[$0].treeFile() }, into: &sink)
        }
    }

    /// - Parameter tree: that of the same files.
    init(
        _ tree: WritableTree, of files: [TreeFile], from contents: some FileContents, hashes: BlobHashes,
        added: (files: [AddedFiles.File], source: AddedFiles?)
    ) {
        self.init(tree) {
            let others = try added.source?.contents(of: added.files).compactMap(\.digest) ?? []
            return try (hashes.digests(of: files, from: contents) + others).map(\.blob)
        } store: { indices, sink in
            let committed = indices.prefix { $0 < files.count }
            if !committed.isEmpty { try contents.read(committed.map { files[$0] }, into: &sink) }
            try added.source?.read(
                indices.dropFirst(committed.count).map { added.files[$0 - files.count] }, into: &sink)
        }
    }
}

extension WritableTree {
    /// - Parameters:
    ///   - paths: of `files`, in the context.
    ///   - added: files on this disk, which come after those of the commit.
    ///   - times: Unix seconds. `files` has those of the added files, too.
    init(
        _ files: [TreeFile], at paths: [PathBytes], from contents: some FileContents,
        added: (files: [AddedFiles.File], source: AddedFiles?), emptyDirectories: [PathBytes] = [],
        times: (files: [Int64], directories: [PathBytes: Int64])
    ) {
        // Added files are read without a check of their hash, so they never count as unchanged.
        let unique = (0..<16).map { _ in UInt8.random(in: .min ... .max) }
        let all =
            zip(files, paths).map { ($1, $0.kind, $0.id.bytes + [$0.isGitBlob ? 1 : 0]) }
            + added.files.map { ($0.path, $0.kind, unique) }
        let entries = zip(all, times.files).map {
            TreeManifest.Entry($0.0, $0.1.shipped, seconds: $1, content: $0.2)
        }
        let manifest = TreeManifest(
            files: entries, times: times.directories, modes: Dictionary(emptyDirectories.map { ($0, 0o755) }) { $1 },
            now: CheckoutTimes.now)
        self.init(manifest) { indices, directory in
            let committed = indices.prefix { $0 < files.count }
            try manifest.write(indices, reading: committed.map { files[$0] }, from: contents, into: directory)
            let others = indices.dropFirst(committed.count).prefix { $0 < entries.count }
            guard let source = added.source, !others.isEmpty else { return }
            try Materialiser.write(
                others.map { added.files[$0 - files.count] }, of: source, into: directory,
                times: others.map { entries[$0].modified.seconds },
                folders: manifest.directories(among: indices).mapValues(\.modified.seconds))
        }
    }
}

extension TreeManifest {
    fileprivate func directories(among indices: [Int]) -> [PathBytes: Entry] {
        Dictionary(
            uniqueKeysWithValues: indices.filter { entries[$0].kind == .directory }.map {
                (entries[$0].path, entries[$0])
            })
    }

    /// Writes the directories among `indices`, and `files` as the first of them.
    fileprivate func write(
        _ indices: [Int], reading files: [TreeFile], from contents: some FileContents, into directory: FilePath
    ) throws {
        let written = zip(indices, files).map { index, file in
            let entry = entries[index]
            var written = Materialiser.Entry(path: entry.path, kind: file.kind, seconds: entry.modified.seconds)
            if entry.kind == .fifo { written.kind = .fifo }
            written.mode = entry.mode
            return written
        }
        let directories = directories(among: indices)
        try Materialiser.write(
            files, as: written, from: contents, into: directory, folders: directories.mapValues(\.modified.seconds),
            folderModes: directories.filter { !$0.key.isEmpty }.mapValues(\.mode))
    }
}

extension TreeManifest.Entry {
    fileprivate init(
        _ path: PathBytes, _ kind: ContextEntry.Kind, mode: UInt32? = nil, seconds: Int64, content: [UInt8]
    ) {
        self.init(
            path: path, kind: kind == .link ? .link : kind == .fifo ? .fifo : .file,
            mode: mode ?? (kind == .executable ? 0o755 : 0o644), seconds: seconds, content: content)
    }
}

extension ContextEntry {
    /// With its digest as the id.
    package func treeFile() throws -> TreeFile {
        guard let id = ObjectID(bytes: digest.rawBytes) else {
            throw BuildingError("\(GoPath.text(path)) has no digest")
        }
        let fileKind: FileKind =
            switch kind {
            case .file, .fifo: .file
            case .executable: .executable
            case .link: .link
            }
        return TreeFile(path: path, kind: fileKind, id: id, source: 0)
    }
}
