// A tree of files as git sees it: names, modes, object ids, in a few flat arrays.
import GoCompat

/// What stands at a name in a tree.
package enum FileKind: UInt8, Sendable {
    case directory, file, executable, link, submodule

    /// True for what has a blob: regular files and symbolic links.
    package var hasContent: Bool { self == .file || self == .executable || self == .link }
}

/// A file or link of a tree, by its path from the tree's root.
package struct TreeFile: Sendable, Equatable {
    package let path: PathBytes
    package let kind: FileKind
    package let id: ObjectID
    /// Which object store holds the blob: an index that only the tree's producer understands.
    package let source: Int

    package init(path: PathBytes, kind: FileKind, id: ObjectID, source: Int) {
        self.path = path
        self.kind = kind
        self.id = id
        self.source = source
    }

    /// False for a file that a checkout filter makes: other hosts can't verify its `id`.
    package var isGitBlob: Bool { source >= 0 }
}

/// Equal directories are stored once, so that the memory is that of the distinct tree objects; how many files the tree
/// unfolds to is bounded when it is built. Entries stand in git's order: names compared as bytes, a directory's name
/// with a slash at its end.
package struct FileTree: Sendable {
    /// Files that a tree may unfold to.
    package static let filesMax = 5_000_000
    /// Nested folders.
    package static let depthMax = 500

    /// An entry, or the root.
    package struct Node: Sendable, Equatable {
        package let kind: FileKind
        package let id: ObjectID
        /// The directory's place in this tree; nil for files and submodules.
        package let directory: Int?
        package let source: Int
    }

    struct Entry: Sendable {
        let nameStart: UInt32
        let nameCount: UInt16
        let kind: FileKind
        let directory: Int32
        let id: ObjectID
    }

    struct Directory: Sendable {
        let id: ObjectID
        var entries: Range<Int> = 0..<0
        var fileCount = 0
        var hasSubmodules = false
    }

    var names: [UInt8] = []
    var entries: [Entry] = []
    var directories: [Directory] = []
    let rootDirectory: Int
    /// `TreeFile.source` of this tree's own files.
    package var source = 0
    /// Without it, a question that leads into a submodule throws `submoduleMissing`.
    package var submodules: (any SubmoduleTrees)?

    package var root: Node { node(ofDirectory: rootDirectory, kind: .directory) }

    /// Files and links, without those of submodules.
    package var fileCount: Int { directories[rootDirectory].fileCount }

    func node(ofDirectory index: Int, kind: FileKind) -> Node {
        Node(kind: kind, id: directories[index].id, directory: index, source: source)
    }

    func node(at entry: Int, in directory: Int) -> Node {
        let entry = entries[entry]
        return Node(
            kind: entry.kind, id: entry.id, directory: entry.directory < 0 ? nil : Int(entry.directory),
            source: source)
    }

    func name(of entry: Int) -> ArraySlice<UInt8> {
        let start = Int(entries[entry].nameStart)
        return names[start..<start + Int(entries[entry].nameCount)]
    }

    /// The entry at `path`, links not followed; the root for the empty path; nil when there is none.
    /// Submodules on the way are opened, one at the path's end is not.
    package func node(at path: PathBytes) throws(FileTreeError) -> Node? { try locate(path)?.node }

    /// The entry at `path`, and the tree that it is a node of.
    func locate(_ path: PathBytes) throws(FileTreeError) -> (tree: FileTree, node: Node)? {
        let (tree, node, isReached) = try walk(path)
        return isReached ? (tree, node) : nil
    }

    /// The last entry that exists on the way to `path`.
    private func walk(_ path: PathBytes) throws(FileTreeError) -> (tree: FileTree, node: Node, isReached: Bool) {
        var tree = self
        var node = root
        for element in path.split(separator: GoPath.slash) {
            if node.kind == .submodule,
                let inner = try tree.enter(node, at: GoPath.formatted(PathBytes(path[..<element.startIndex])))
            {
                tree = inner.tree
                node = inner.tree.root
            }
            guard let directory = node.directory, let next = tree.node(at: element, in: directory) else {
                return (tree, node, false)
            }
            node = next
        }
        return (tree, node, true)
    }

    /// What a path leads to when it has no link on its way.
    package enum LookUp: Sendable {
        case missing
        case found(Node)
    }

    /// As `node(at:)`, but nil when a link stands before the path's end, which `node(at:)` does not follow.
    package func lookUp(_ path: PathBytes) throws(FileTreeError) -> LookUp? {
        let (_, node, isReached) = try walk(path)
        return isReached ? .found(node) : node.kind == .link ? nil : .missing
    }

    func node(at name: ArraySlice<UInt8>, in directory: Int) -> Node? {
        find(name, in: directory).map { node(at: $0, in: directory) }
    }

    /// Binary search, once as a file and once as a directory: git sorts the two differently.
    private func find(_ name: ArraySlice<UInt8>, in directory: Int) -> Int? {
        for isDirectory in [false, true] {
            var range = directories[directory].entries
            while !range.isEmpty {
                let middle = range.lowerBound + range.count / 2
                if precedes(middle, name, isDirectory: isDirectory) {
                    range = middle + 1..<range.upperBound
                } else {
                    range = range.lowerBound..<middle
                }
            }
            if range.lowerBound < directories[directory].entries.upperBound, self.name(of: range.lowerBound) == name {
                return range.lowerBound
            }
        }
        return nil
    }

    private func precedes(_ entry: Int, _ name: ArraySlice<UInt8>, isDirectory: Bool) -> Bool {
        let own = self.name(of: entry)
        let shared = min(own.count, name.count)
        for offset in 0..<shared where own[own.startIndex + offset] != name[name.startIndex + offset] {
            return own[own.startIndex + offset] < name[name.startIndex + offset]
        }
        let ownNext = own.count > shared ? own[own.startIndex + shared] : end(entries[entry].kind == .directory)
        let next = name.count > shared ? name[name.startIndex + shared] : end(isDirectory)
        return ownNext < next
    }

    private func end(_ isDirectory: Bool) -> UInt8 { isDirectory ? GoPath.slash : 0 }
}
