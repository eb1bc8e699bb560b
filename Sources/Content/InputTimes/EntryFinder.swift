// Finds entries below a directory by their relative paths, without following any link.
import GoCompat
import Layers
import Linux

final class EntryFinder {
    private let root: Directory
    /// The directories on the way to the last path, whose neighbours usually come next.
    private var open: [(name: ArraySlice<UInt8>, directory: Directory)] = []

    init(in root: Directory) { self.root = root }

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
        let (parent, name) = (open.last?.directory ?? root, Array(names.last ?? []))
        return try parent.status(of: name).map { (parent, name, $0) }
    }
}
