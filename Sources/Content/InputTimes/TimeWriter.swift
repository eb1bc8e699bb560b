// Sets the times of entries below a directory.
package import Layers
package import Linux
import Mirroring

/// The writer follows no link. It skips a path that leads through anything but directories.
package final class TimeWriter {
    private let root: Directory
    private let finder: EntryFinder

    package init(at root: Directory) {
        self.root = root
        finder = EntryFinder(in: root)
    }

    /// - Parameter expected: an entry with another time is left alone.
    package func set(_ time: FileTime, of path: [UInt8], ifItIs expected: FileTime? = nil) throws {
        try Task.checkCancellation()
        guard !path.isEmpty else { return try root.file().setModified(time) }
        guard let (parent, name, status) = try finder.find(path), expected ?? status.modified == status.modified else {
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
        guard let first = try paths.first.flatMap(finder.find) else { return }
        for path in paths.dropFirst() {
            guard let (parent, name, _) = try finder.find(path) else { continue }
            let time = try parent.status().modified
            try parent.remove(name)
            try parent.makeHardLink(name, to: first.name, in: first.parent)
            try parent.file().setModified(time)
        }
    }
}
