// Files that weft itself writes into the work tree (reports, traces, exports): they are no changes of the project.
import FileTrees
import GoCompat
import Linux
package import SystemPackage

/// They are those that this command is going to write, and those that an earlier one wrote and nothing has changed since.
/// The latter are listed in the git directory, each with its inode, size and mtime.
package struct OutputFiles: Sendable {
    private static let listName = "weft-outputs"
    /// Bytes of the list; it holds only files that still exist.
    private static let listMax = 16 << 20

    private let repository: Repository
    private let declared: [FilePath]
    /// Of the declared ones that existed at the start.
    private var before: [String: String] = [:]
    /// From the top of the work tree. A directory stands for all that it holds.
    private(set) var paths: [String] = []

    /// - Parameters:
    ///   - declared: absolute paths, which may be anywhere and need not exist.
    ///   - store: the command's store, from the top of the work tree. It is never listed.
    package init(_ declared: [FilePath], store: String? = nil, in repository: Repository) {
        self.repository = repository
        self.declared = declared
        let own = inWorkTree()
        for path in own { before[path] = identity(of: path) }
        paths = Set(own + listed().keys + [store].compactMap(\.self)).sorted()
    }

    /// Lists what this command wrote. A git directory that can't be written is no error.
    package func record() {
        let written = inWorkTree().compactMap { path in
            identity(of: path).flatMap { $0 == before[path] ? nil : (path, $0) }
        }
        if written.isEmpty { return }
        let lock = try? Flock(directory: repository.gitDirectory)
        try? lock?.wait()
        let list = listed().merging(written) { $1 }.sorted { $0.key < $1.key }.map { "\($0.value) \($0.key)\0" }
        let file = repository.gitDirectory.appending(Self.listName)
        withExtendedLifetime(lock) {
            guard let draft = try? AtomicFile(file, mode: 0o644, durability: .none) else { return }
            repository.git.owner?.take(draft.descriptor)
            if (try? draft.append(Array(list.joined().utf8))) != nil { try? draft.commit() }
        }
    }

    func contains(_ path: PathBytes) -> Bool {
        paths.contains { path.elementsEqual($0.utf8) || GoPath.isStrictlyInside(path, base: PathBytes($0.utf8)) }
    }

    private func inWorkTree() -> [String] {
        declared.compactMap { path in
            guard let name = path.lastComponent, name.kind == .regular,
                var directory = try? Repository.real(path.removingLastComponent()),
                directory.removePrefix(repository.workTree)
            else { return nil }
            return directory.appending(name).string
        }
    }

    /// The entries of the list that still hold.
    private func listed() -> [String: String] {
        let name = Array(Self.listName.utf8)
        let bytes = (try? DiskDirectory(repository.gitDirectory).bytes(of: name, limitBytes: Self.listMax)) ?? []
        var entries: [String: String] = [:]
        for entry in bytes.split(separator: 0) {
            let fields = entry.split(separator: UInt8(ascii: " "), maxSplits: 1).map(GoPath.text)
            if fields.count == 2, identity(of: fields[1]) == fields[0] { entries[fields[1]] = fields[0] }
        }
        return entries
    }

    private func identity(of path: String) -> String? {
        let place = repository.workTree.appending(path).string
        guard let status = try? Kernel.status(FileName(place), at: Kernel.workingDirectory) else { return nil }
        return "\(status.identity.inode):\(status.size):\(status.modified.seconds).\(status.modified.nanoseconds)"
    }
}
