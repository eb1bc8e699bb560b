// Stores the tags of the node's own repos.
import Layers
import Linux
import SystemPackage

/// A tag is created once and never overwritten. Tags are grouped in directories by their first letters, because they
/// are often searched by prefix.
package struct TagDirectory: Sendable {
    private let path: FilePath
    private let work: WorkArea
    private let record: SealedRecord
    let syncs = BackgroundSyncs()

    /// Bytes of a tag's contents.
    package static let contentsBytesMax = 128 << 10
    /// The number of a tag's leading letters that name its directory. Digests give up to 256 directories.
    private static let folderLetters = 2
    private static let tagsName = "tags"
    /// Bytes of a project's or tag's name (OCI distribution-spec: at most 128).
    private static let nameBytesMax = 128

    package enum Creation: Hashable, Sendable {
        case created
        /// The tag existed already, with these contents.
        case exists([UInt8])
    }

    init(path: FilePath, work: WorkArea, log: @escaping @Sendable (String) -> Void) {
        self.path = path
        self.work = work
        record = SealedRecord(
            kind: "tag", version: 2, bytesMax: Self.contentsBytesMax, useInterval: UseInterval.tag, log: log)
    }

    /// Nil when there is none, or only a damaged one.
    package func read(_ tag: String, of project: String) throws -> [UInt8]? {
        record.read(try path(of: tag, project))
    }

    /// Returns the tag's contents and its last use in Unix seconds, without counting as a use. Throws if the file is
    /// unreadable.
    package func look(at tag: String, of project: String) throws -> (contents: [UInt8], lastUse: Int64)? {
        let path = try path(of: tag, project)
        guard let contents = try record.unnoted.readUnlessFailing(path), let used = Disk.modified(path) else {
            return nil
        }
        return (contents, used)
    }

    /// Whether there is such a tag, damaged or not.
    package func contains(_ tag: String, of project: String) throws -> Bool {
        Disk.status(try path(of: tag, project)) != nil
    }

    /// Creates the tag unless it exists. Of concurrent callers, one succeeds. The tag of a local repo is
    /// synced in the background. What it names is not, and is checked after a crash of the host.
    package func create(_ tag: String, of project: String, _ contents: [UInt8]) throws -> Creation {
        let target = try path(of: tag, project)
        let temporary = work.temporaryPath("tag")
        let sealed = try record.sealed(contents)
        try makeFolders(for: target, of: project)
        do {
            let file = try AtomicFile(target, draft: temporary, durability: .none)
            try file.append(sealed)
            while try !file.commitIfAbsent() {
                if let found = record.read(target) { return .exists(found) }
                try setAsideDamaged(target, project)
            }
            if !TagFolder.isOfRegistry(project) { syncs.start { [path] in Self.sync(target, upTo: path) } }
            return .created
        } catch let error as SystemError { throw StoreError(error.reason, "write", target) }
    }

    private static func sync(_ tag: FilePath, upTo top: FilePath) {
        for path in sequence(first: tag, next: { $0 == top ? nil : $0.removingLastComponent() }) {
            try? Disk.sync(path)
        }
    }

    /// The tag is read again under a lock, since another process may have replaced it with an intact one.
    private func setAsideDamaged(_ target: FilePath, _ project: String) throws {
        let lock = try FileLock.wait(path.appending(project).appending(".lock")) {}
        defer { withExtendedLifetime(lock) {} }
        guard record.read(target) == nil, Disk.status(target) != nil else { return }
        try Disk.remove(target)
    }

    /// Removes the tag. It is not an error if it is absent.
    package func remove(_ tag: String, of project: String) throws {
        try Disk.remove(path(of: tag, project))
    }

    /// The projects that ever had a tag, in byte order.
    package func projects() throws -> [String] {
        try names(in: path).filter { Self.isName($0) && Disk.isDirectory(path.appending($0)) }.sorted()
    }

    /// In byte order; damaged ones too.
    package func list(_ project: String) throws -> [String] {
        let folder = try folder(of: project)
        guard Disk.isDirectory(folder) else { return [] }
        let folders = try names(in: folder).map(folder.appending).filter(Disk.isDirectory)
        return try folders.flatMap(names).sorted()
    }

    /// Returns the tags that begin with `start`, in byte order. `start` must have at least `folderLetters` letters.
    package func list(_ project: String, startingWith start: String) throws -> [String] {
        let folder = try path(of: start, project).removingLastComponent()
        guard Disk.isDirectory(folder) else { return [] }
        return try names(in: folder).filter { $0.hasPrefix(start) }.sorted()
    }

    private func names(in folder: FilePath) throws -> [String] { try Directory(folder).names().map(Self.text) }

    private static func text(_ name: [UInt8]) -> String { String(decoding: name, as: UTF8.self) }

    private func makeFolders(for tag: FilePath, of project: String) throws {
        let folder = tag.removingLastComponent()
        guard !Disk.isDirectory(folder) else { return }
        for made in [path.appending(project), try self.folder(of: project), folder] { try Disk.makeDirectory(made) }
    }

    private func folder(of project: String) throws(StoreError) -> FilePath {
        guard Self.isName(project) else { throw .badName(kind: "project", name: project) }
        return path.appending(project).appending(Self.tagsName)
    }

    private func path(of tag: String, _ project: String) throws(StoreError) -> FilePath {
        guard Self.isName(tag) else { throw .badName(kind: "tag", name: tag) }
        guard Self.isName(project) else { throw .badName(kind: "project", name: project) }
        let letters = String(decoding: tag.utf8.prefix(Self.folderLetters), as: UTF8.self)
        return path.appending("\(project)/\(Self.tagsName)/\(letters)/\(tag)")
    }

    /// Returns whether the distribution-spec allows this tag. No such name can escape its directory.
    private static func isName(_ name: String) -> Bool {
        guard let first = name.utf8.first, name.utf8.count <= nameBytesMax else { return false }
        let isWord = { (byte: UInt8) in
            (48...57).contains(byte) || (65...90).contains(byte) || (97...122).contains(byte) || byte == 95
        }
        return isWord(first) && name.utf8.allSatisfy { isWord($0) || $0 == 45 || $0 == 46 }
    }
}
