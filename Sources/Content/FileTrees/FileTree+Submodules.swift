// Submodules of a tree, each opened when a question first leads into it.
import GoCompat

/// Gives the trees of submodules, which may mean fetching them. Paths are from the top of the outermost tree.
package protocol SubmoduleTrees: Sendable {
    /// The tree of `commit`, which the tree of the source `parent` has at `path`. The answer for a path never changes.
    func tree(at path: PathBytes, commit: ObjectID, parent: Int) throws(FileTreeError) -> FileTree
    func isOpen(_ path: PathBytes) -> Bool
}

extension FileTree {
    /// Files without the contents of some submodules.
    package struct Listing: Sendable {
        package var files: [TreeFile] = []
        /// The submodules that were not entered.
        package var skipped: [PathBytes] = []
    }

    /// Whether the submodule at `path` can be entered without reading anything.
    package func isOpen(_ path: PathBytes) -> Bool { submodules?.isOpen(path) ?? false }

    /// The tree and the directory that hold the entries of `node`, a node of this tree at `path`; nil for a file.
    func enter(
        _ node: Node, at path: @autoclosure () -> PathBytes
    ) throws(FileTreeError) -> (tree: FileTree, directory: Int)? {
        guard node.kind == .submodule else { return node.directory.map { (self, $0) } }
        guard let submodules else { throw .submoduleMissing(path: path()) }
        var inner = try submodules.tree(at: path(), commit: node.id, parent: source)
        inner.submodules = submodules
        return (inner, inner.rootDirectory)
    }

    /// Opens the submodules at and below `scope` in which `matcher` may match something, nested ones too.
    package func openSubmodules(scope: PathBytes, matcher: any PathMatcher = AllPaths()) throws(FileTreeError) {
        guard hasSubmodules, let (tree, node) = try locate(scope) else { return }
        try tree.openSubmodules(in: node, at: scope, matcher)
    }

    private func openSubmodules(in node: Node, at path: PathBytes, _ matcher: any PathMatcher) throws(FileTreeError) {
        guard matcher.isOfInterest(path), let (tree, directory) = try enter(node, at: path) else { return }
        for entry in tree.directories[directory].entries where tree.leadsToSubmodule(entry) {
            let next = tree.path(path, tree.name(of: entry))
            try tree.openSubmodules(in: tree.node(at: entry, in: directory), at: next, matcher)
        }
    }

    package var hasSubmodules: Bool { directories[rootDirectory].hasSubmodules }

    func leadsToSubmodule(_ entry: Int) -> Bool {
        let entry = entries[entry]
        return entry.kind == .submodule || entry.directory >= 0 && directories[Int(entry.directory)].hasSubmodules
    }
}
