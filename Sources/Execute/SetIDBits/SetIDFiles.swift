// The files of a layer whose setuid or setgid bit a write would clear.
import Linux
import Synchronization

enum SetIDFiles {
    private static let layersMax = 4_096
    private static let known = Mutex<[String: [[UInt8]]]>([:])

    /// As `find`, once in a process: a layer's path names its contents.
    static func of(layer: String) throws -> [[UInt8]] {
        if let paths = known.withLock({ $0[layer] }) { return paths }
        let paths = try find(in: layer)
        known.withLock { known in
            if known.count >= layersMax { known.removeAll() }
            known[layer] = paths
        }
        return paths
    }

    /// Relative paths.
    static func find(in root: String) throws -> [[UInt8]] {
        var found: [[UInt8]] = []
        var pending = [(name: try FileName(root), parent: Kernel.workingDirectory, path: [UInt8]())]
        while let (name, parent, path) = pending.popLast() {
            let directory = try Kernel.openDirectory(name, at: parent)
            for entry in try Kernel.entries(in: directory) where entry.kind != .symbolicLink {
                let name = try FileName(bytes: entry.name)
                guard let status = try Kernel.status(name, at: directory) else { continue }
                if status.kind == .directory {
                    pending.append((name, directory, path + entry.name + "/".utf8))
                } else if status.kind == .regular, droppableBits(of: status.permissions) != 0 {
                    found.append(path + entry.name)
                }
            }
        }
        return found
    }
}
