// Finds entries below a directory by their relative paths.
import GoCompat
import Layers
import Linux

/// The finder follows no link, so no path leads through one. It keeps the directories of the last path open, because
/// its neighbours usually come next.
final class EntryFinder {
    private let root: Directory
    private var open: [(name: ArraySlice<UInt8>, directory: Directory)] = []

    init(in root: Directory) { self.root = root }

    /// Nil if the entry is missing, or if the path leads through anything but directories.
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
