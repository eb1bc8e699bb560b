// `ContextChecksum` of sources without wildcards, read straight from the tree: the context is not listed.
import Digests
import GoCompat

/// For a context without added files and without files that a checkout changes.
package struct LiteralSources {
    private let tree: FileTree
    private let root: FileTree.Node
    private let ignore: (any PathMatcher)?

    /// The files of one source, in the order of their names.
    private struct Listing {
        var ids: [ObjectID] = []
        var names: [UInt8] = []
        var ends: [Int] = []

        func name(_ index: Int) -> ArraySlice<UInt8> { names[(index == 0 ? 0 : ends[index - 1])..<ends[index]] }
    }

    /// Nil unless `scope` is a directory of the outermost tree that holds no submodule.
    ///
    /// - Parameter ignore: matches the paths in the context that count; nil when all do.
    package init?(_ tree: FileTree, scope: PathBytes, ignore: (any PathMatcher)?) throws(FileTreeError) {
        guard let root = try tree.node(at: scope), root.source == tree.source, let directory = root.directory,
            !tree.directories[directory].hasSubmodules
        else { return nil }
        self.tree = tree
        self.root = root
        self.ignore = ignore
    }

    /// What `ContextChecksum.sources(globs:)` gives. Nil leaves the answer to that: for wildcards, links, missing or
    /// empty sources, names that it refuses, and blobs that `hashes` has not read yet.
    package func checksum(globs: [String], hashes: BlobHashes) -> String? {
        var paths: [PathBytes] = []
        for glob in globs {
            guard !GoGlob.isPattern(glob), glob.utf8.allSatisfy({ $0 < 0x80 }) else { return nil }
            let bytes = PathBytes(glob.utf8)
            let path = GoPath.isClean(bytes) ? bytes : PathBytes(GoPath.clean([GoPath.slash] + bytes).dropFirst())
            paths.append(path.isEmpty ? Self.dot : path)
        }
        paths.sort { $0.lexicographicallyPrecedes($1) }
        var sums: [String] = []
        for (index, path) in paths.enumerated() where index == 0 || path != paths[index - 1] {
            guard let files = files(of: path == Self.dot ? [] : path), let digests = hashes.knownDigests(of: files.ids)
            else {
                return nil
            }
            var hash = DirectoryHash()
            for (index, digest) in digests.enumerated() { hash.add(digest, files.name(index)) }
            sums.append(hash.finish())
        }
        return sums.isEmpty ? nil : JoinedHash.sha256(sums)
    }

    private static let dot = [UInt8(ascii: ".")]

    private func files(of path: PathBytes) -> Listing? {
        var node = root
        var name = path[..<0]
        for element in path.split(separator: GoPath.slash) {
            guard let directory = node.directory, let next = tree.node(at: element, in: directory),
                ignore?.isOfInterest(PathBytes(path[..<name.endIndex])) ?? true
            else { return nil }
            node = next
            name = element
        }
        var listing = Listing()
        var walked = path
        // A file goes by its own name, those of a directory by `/path/below/it`.
        let start = node.kind == .directory ? path.count : name.startIndex
        guard collect(node, at: &walked, nameStart: start, isRoot: path.isEmpty, into: &listing), !listing.ids.isEmpty,
            !listing.names.contains(UInt8(ascii: "\n"))
        else { return nil }
        // git's order is that of whole paths, unless a tree object was written by another program.
        let isSorted = listing.ids.indices.dropFirst().allSatisfy {
            listing.name($0 - 1).lexicographicallyPrecedes(listing.name($0))
        }
        return isSorted ? listing : nil
    }

    /// False when it meets a link. `path` is in the context, and is as before afterwards.
    private func collect(
        _ node: FileTree.Node, at path: inout PathBytes, nameStart: Int, isRoot: Bool, into listing: inout Listing
    ) -> Bool {
        guard let directory = node.directory else {
            guard ignore?.isMatched(path) ?? true else { return true }
            if isRoot { listing.names.append(GoPath.slash) }
            listing.names += path[nameStart...]
            listing.ends.append(listing.names.count)
            listing.ids.append(node.id)
            return node.kind != .link
        }
        guard ignore?.isOfInterest(path) ?? true else { return true }
        let length = path.count
        for entry in tree.directories[directory].entries {
            if length > 0 { path.append(GoPath.slash) }
            path += tree.name(of: entry)
            defer { path.removeLast(path.count - length) }
            let child = tree.node(at: entry, in: directory)
            guard collect(child, at: &path, nameStart: nameStart, isRoot: isRoot, into: &listing) else { return false }
        }
        return true
    }
}
