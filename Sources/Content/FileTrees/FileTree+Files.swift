// The files of a tree that a matcher selects, one by one.
import GoCompat

extension FileTree {
    /// Files and links below `scope` that `matcher` matches, in git's order, submodules entered.
    package func files(
        scope: PathBytes = [], matcher: any PathMatcher = AllPaths()
    ) throws(FileTreeError) -> [TreeFile] {
        try listing(scope: scope, matcher: matcher) { _ in true }.files
    }

    /// The same, but of the submodules below `scope` only those that `entering` accepts are entered.
    package func listing(
        scope: PathBytes, matcher: any PathMatcher = AllPaths(), entering: (PathBytes) -> Bool
    ) throws(FileTreeError) -> Listing {
        let scope = GoPath.formatted(scope)
        var found = Listing()
        guard let (tree, node) = try locate(scope) else { return found }
        try tree.collect(node, at: scope, matcher, entering, into: &found)
        return found
    }

    private func collect(
        _ node: Node, at path: PathBytes, _ matcher: any PathMatcher, _ entering: (PathBytes) -> Bool,
        into found: inout Listing
    ) throws(FileTreeError) {
        if node.kind.hasContent {
            guard matcher.isMatched(path) else { return }
            found.files.append(TreeFile(path: path, kind: node.kind, id: node.id, source: node.source))
            return
        }
        guard matcher.isOfInterest(path) else { return }
        if node.kind == .submodule, !entering(path) { return found.skipped.append(path) }
        guard let (tree, directory) = try enter(node, at: path) else { return }
        for entry in tree.directories[directory].entries {
            try tree.collect(
                tree.node(at: entry, in: directory), at: self.path(path, tree.name(of: entry)), matcher, entering,
                into: &found)
        }
    }

    /// Whether `files` would give any; it stops at the first.
    package func hasFile(scope: PathBytes, matcher: any PathMatcher) throws(FileTreeError) -> Bool {
        guard let (tree, node) = try locate(scope) else { return false }
        return try tree.hasFile(in: node, at: scope, matcher)
    }

    private func hasFile(in node: Node, at path: PathBytes, _ matcher: any PathMatcher) throws(FileTreeError) -> Bool {
        if node.kind.hasContent { return matcher.isMatched(path) }
        guard matcher.isOfInterest(path), let (tree, directory) = try enter(node, at: path) else { return false }
        for entry in tree.directories[directory].entries {
            let next = self.path(path, tree.name(of: entry))
            if try tree.hasFile(in: tree.node(at: entry, in: directory), at: next, matcher) { return true }
        }
        return false
    }

    /// Names and kinds of a directory's entries, in git's order; nil when `path` is no directory.
    package func entries(at path: PathBytes) throws(FileTreeError) -> [(name: PathBytes, kind: FileKind)]? {
        guard let (outer, node) = try locate(path), let (tree, directory) = try outer.enter(node, at: path) else {
            return nil
        }
        return tree.directories[directory].entries.map { (PathBytes(tree.name(of: $0)), tree.entries[$0].kind) }
    }

    func path(_ folder: PathBytes, _ name: some Collection<UInt8>) -> PathBytes {
        if folder.isEmpty { return PathBytes(name) }
        var path = PathBytes()
        path.reserveCapacity(folder.count + name.count + 1)
        path += folder
        path.append(GoPath.slash)
        path += name
        return path
    }
}
