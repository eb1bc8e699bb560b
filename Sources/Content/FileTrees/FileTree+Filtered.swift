// The id that git would give to a directory if it held only some of its files.
import Digests

extension FileTree {
    /// What becomes of an entry.
    package enum Filtering: Sendable {
        /// A file as it is, or a directory with all that it holds.
        case keep
        case drop
        /// A directory whose entries are asked for one by one.
        case enter
        /// A file with other content.
        case replace(ObjectID)
    }

    /// Nil when nothing is left. Only directories that lose or change something are hashed, so the result depends on
    /// what is kept and not on how much was entered. A submodule that is not checked out is kept whole.
    package func filteredID(of node: Node, at path: PathBytes, _ filter: (PathBytes, Node) -> Filtering) -> ObjectID? {
        switch filter(path, node) {
        case .keep: return node.id
        case .drop: return nil
        case .replace(let id): return id
        case .enter: break
        }
        guard let directory = node.directory else { return node.id }
        let range = directories[directory].entries
        let ids = range.map {
            filteredID(of: self.node(at: $0, in: directory), at: self.path(path, name(of: $0)), filter)
        }
        if zip(range, ids).allSatisfy({ entries[$0].id == $1 }) { return node.id }
        var object: [UInt8] = []
        for case (let entry, let id?) in zip(range, ids) {
            object += entries[entry].kind.gitMode.utf8
            object.append(UInt8(ascii: " "))
            object += name(of: entry)
            object.append(0)
            object += id.bytes
        }
        if object.isEmpty { return nil }
        var hasher = Hasher(node.id.byteCount == 20 ? .sha1 : .sha256)
        hasher.update("tree \(object.count)\0")
        hasher.update(object)
        return ObjectID(bytes: hasher.finish())
    }

    /// All files and links below `scope` but those of submodules that are not checked out.
    package func presentFiles(scope: PathBytes) throws(FileTreeError) -> [TreeFile] {
        guard let top = try node(at: scope) else { return [] }
        var files: [TreeFile] = []
        _ = filteredID(of: top, at: scope) { path, node in
            guard node.kind.hasContent else { return .enter }
            files.append(TreeFile(path: path, kind: node.kind, id: node.id, source: node.source))
            return .keep
        }
        return files
    }

    /// The entries called `name` of all directories; equal directories count once.
    package func nodes(named name: String) -> [Node] {
        let name = Array(name.utf8)[...]
        return directories.indices.compactMap { node(at: name, in: $0) }
    }
}

extension FileKind {
    /// As a tree object spells it.
    fileprivate var gitMode: String {
        switch self {
        case .directory: "40000"
        case .file: "100644"
        case .executable: "100755"
        case .link: "120000"
        case .submodule: "160000"
        }
    }
}
