// The files and directories that a git mapping has at one commit, by their paths in the image.
import GoCompat

package struct MappedFile: Hashable, Sendable {
    package enum Kind: Sendable { case plain, executable, link }

    package let kind: Kind
    /// Git's object ID; empty for the content of the commit that is built.
    package let id: [UInt8]

    package init(_ kind: Kind, id: [UInt8] = []) {
        self.kind = kind
        self.id = id
    }
}

/// A file at an earlier commit and at a later one.
package struct MappedChange: Sendable {
    /// From the image's root, without a leading slash.
    package let path: [UInt8]
    package let old: MappedFile?
    package let new: MappedFile?

    package init(_ path: [UInt8], old: MappedFile?, new: MappedFile?) {
        self.path = path
        self.old = old
        self.new = new
    }

    /// Only its content differs.
    package var isEdit: Bool { old?.kind == new?.kind }

    /// The changes between two commits, from those between each and the commit that is built.
    package static func between(_ earlier: [MappedChange], _ later: [MappedChange]) -> [MappedChange] {
        var rest = Dictionary(later.map { ($0.path, $0) }) { first, _ in first }
        let changes = earlier.map { change in
            MappedChange(
                change.path, old: change.old, new: rest.removeValue(forKey: change.path).map(\.old) ?? change.new)
        }
        return changes.filter { $0.old != $0.new }
            + later.filter { rest[$0.path] != nil }.map { MappedChange($0.path, old: $0.new, new: $0.old) }
    }
}

package struct MappedTree: Sendable {
    /// Whole paths, in no order.
    struct Directory {
        var files: [[UInt8]] = []
        var directories: [[UInt8]] = []
    }

    /// The mapping's `to`.
    let top: [UInt8]
    let files: [[UInt8]: MappedFile]
    /// Those at and below `top`.
    private(set) var directories: [[UInt8]: Directory] = [:]

    package init(at top: [UInt8], files: [[UInt8]: MappedFile]) {
        self.top = top
        self.files = files
        for path in files.keys where path != top {
            var directory = GoPath.parent(of: path)
            var isNew = directories[directory] == nil
            directories[directory, default: Directory()].files.append(path)
            while isNew, directory.count > top.count {
                let parent = GoPath.parent(of: directory)
                isNew = directories[parent] == nil
                directories[parent, default: Directory()].directories.append(directory)
                directory = parent
            }
        }
    }

    package func undoing(_ changes: [MappedChange]) -> MappedTree {
        guard !changes.isEmpty else { return self }
        var files = files
        for change in changes { files[change.path] = change.old }
        return MappedTree(at: top, files: files)
    }

    /// The directories between `top` and `path` that this tree lacks, the deepest first.
    func missingParents(of path: [UInt8]) -> [[UInt8]] {
        Array(
            sequence(first: GoPath.parent(of: path), next: GoPath.parent).prefix {
                $0.count > top.count && directories[$0] == nil
            })
    }

    static func name(of path: [UInt8]) -> ArraySlice<UInt8> { path[((path.lastIndex(of: GoPath.slash) ?? -1) + 1)...] }
}
