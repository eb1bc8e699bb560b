// Finds entries below a directory by their relative paths.
import GoCompat
package import Layers
import Linux

/// The finder follows no link, so no path leads through one. It keeps the directories of the last path open, because
/// its neighbours usually come next.
package final class EntryFinder {
    private let root: Directory
    /// The directories on the way to the last path, whose neighbours usually come next.
    private var open: [(name: ArraySlice<UInt8>, directory: Directory)] = []

    package init(in root: Directory) { self.root = root }

    /// Nil unless the path is that of a regular file.
    package func openFile(_ path: [UInt8]) throws -> OpenFile? {
        try find(path).flatMap { $0.status.kind == .regular ? try $0.parent.openFile($0.name) : nil }
    }

    /// Nil also where the path leads through something else than directories.
    func find(_ path: [UInt8]) throws -> (parent: Directory, name: [UInt8], status: FileStatus)? {
        let names = path.split(separator: GoPath.slash)
        let shared = Array(zip(open, names.dropLast())).prefix { $0.name == $1 }.count
        open.removeLast(open.count - shared)
        for name in names.dropLast().dropFirst(shared) {
            let parent = open.last?.directory ?? root
            guard try parent.status(of: Array(name))?.kind == .directory else { return nil }
            open.append((name, try parent.child(Array(name))))
        }
        let parent = open.last?.directory ?? root
        let name = Array(names.last ?? [])
        return try parent.status(of: name).map { (parent, name, $0) }
    }
}
