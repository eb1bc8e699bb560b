// Sets the times of entries below a directory, without following any link.
import GoCompat
package import Layers
package import Linux
import Mirroring

package final class TimeWriter {
    private let root: Directory
    /// The directories on the way to the last path, whose neighbours usually come next.
    private var open: [(name: ArraySlice<UInt8>, directory: Directory)] = []

    package init(at root: Directory) { self.root = root }

    /// Does nothing where the path leads through something else than directories, as a toolchain may have made it.
    ///
    /// - Parameter expected: an entry with another time is left alone.
    package func set(_ time: FileTime, of path: [UInt8], ifItIs expected: FileTime? = nil) throws {
        try Task.checkCancellation()
        guard !path.isEmpty else { return try root.file().setModified(time) }
        guard let (parent, name, status) = try find(path), expected ?? status.modified == status.modified else {
            return
        }
        try parent.setModified(of: name, to: time)
    }

    /// Gives all entries that are later than `limit` that time.
    package func limit(to limit: FileTime) throws {
        try TreeWalk.run(root) { entry in
            if entry.status.modified > limit { try entry.parent.setModified(of: entry.name, to: limit) }
            return true
        }
    }

    /// Makes the paths names of one file again: an overlay copies each of them up by itself.
    package func link(_ paths: [[UInt8]]) throws {
        guard let first = try paths.first.flatMap(find) else { return }
        for path in paths.dropFirst() {
            guard let (parent, name, _) = try find(path) else { continue }
            let time = try parent.status().modified
            try parent.remove(name)
            try parent.makeHardLink(name, to: first.name, in: first.parent)
            try parent.file().setModified(time)
        }
    }

    private func find(_ path: [UInt8]) throws -> (parent: Directory, name: [UInt8], status: FileStatus)? {
        let names = path.split(separator: GoPath.slash)
        let shared = Array(zip(open, names.dropLast())).prefix { $0.name == $1 }.count
        open.removeLast(open.count - shared)
        for name in names.dropLast().dropFirst(shared) {
            let parent = open.last?.directory ?? root
            guard try parent.status(of: Array(name))?.kind == .directory else { return nil }
            open.append((name, try parent.child(Array(name))))
        }
        let (parent, name) = (open.last?.directory ?? root, Array(names.last ?? []))
        return try parent.status(of: name).map { (parent, name, $0) }
    }
}
