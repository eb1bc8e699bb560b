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
    /// what is kept and not on how much was entered.
    package func filteredID(at path: PathBytes, _ filter: (PathBytes, Node) -> Filtering) throws -> ObjectID? {
        guard let (tree, node) = try locate(path) else { return nil }
        return try tree.filteredID(of: node, at: path, filter)
    }

    private func filteredID(
        of node: Node, at path: PathBytes, _ filter: (PathBytes, Node) -> Filtering
    ) throws -> ObjectID? {
        switch filter(path, node) {
        case .keep: return node.id
        case .drop: return nil
        case .replace(let id): return id
        case .enter: break
        }
        guard let (tree, directory) = try enter(node, at: path) else { return node.id }
        let range = tree.directories[directory].entries
        let ids = try range.map {
            try tree.filteredID(of: tree.node(at: $0, in: directory), at: self.path(path, tree.name(of: $0)), filter)
        }
        if zip(range, ids).allSatisfy({ tree.entries[$0].id == $1 }) { return node.id }
        var object = TreeObject()
        for case (let entry, let id?) in zip(range, ids) {
            object.add(tree.name(of: entry), kind: tree.entries[entry].kind, id: id)
        }
        return object.id(node.id.byteCount == 20 ? .sha1 : .sha256)
    }

    /// The entries called `name` of all directories outside submodules; equal directories count once.
    package func nodes(named name: String) -> [Node] {
        let name = Array(name.utf8)[...]
        return directories.indices.compactMap { node(at: name, in: $0) }
    }
}
