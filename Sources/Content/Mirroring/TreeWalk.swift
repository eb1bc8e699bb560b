// Visits the entries of a directory tree that other processes may be changing.
package import Layers
package import Linux

/// The walk follows no link, and an entry that vanishes meanwhile is no error.
package enum TreeWalk {
    package struct Entry {
        /// Relative to the root.
        package let path: [UInt8]
        package let name: [UInt8]
        package let parent: Directory
        package let status: FileStatus
    }

    /// Each directory comes before its entries, and no link is followed. An entry that vanishes meanwhile is left out.
    ///
    /// - Parameter visit: for a directory, says whether its entries are visited too.
    package static func run(_ root: Directory, visit: (Entry) throws -> Bool) throws {
        var levels = [(directory: root, prefix: [UInt8](), names: try root.names())]
        while let (directory, prefix) = levels.last.map({ ($0.directory, $0.prefix) }) {
            guard let name = levels[levels.count - 1].names.popLast() else {
                levels.removeLast()
                continue
            }
            try Task.checkCancellation()
            guard let status = try directory.status(of: name) else { continue }
            do {
                let entry = Entry(path: prefix + name, name: name, parent: directory, status: status)
                guard try visit(entry), status.kind == .directory else { continue }
                let child = try directory.child(name)
                levels.append((child, entry.path + [UInt8(ascii: "/")], try child.names()))
            } catch let error as LayerError {
                if try directory.status(of: name)?.changed == status.changed { throw error }
            }
        }
    }
}
