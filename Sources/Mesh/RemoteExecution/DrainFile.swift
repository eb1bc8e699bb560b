// The file in a node's store that keeps `weft mesh drain` in force over a restart.
import BlobStore
import Linux
import SystemPackage

/// Only its existence counts. It is empty, so that a disk without free blocks can hold it.
struct DrainFile: Sendable {
    private let path: FilePath

    init(in store: Store) { path = store.root.appending("drained") }

    var exists: Bool { (try? Kernel.realPath(path)) != nil }

    func create() throws {
        try AtomicFile.write([], to: path, durability: .content)
        try Kernel.syncDirectory(path.removingLastComponent())
    }

    func remove() throws {
        guard exists else { return }
        try Kernel.remove(try FileName(path.string), at: Kernel.workingDirectory)
        try Kernel.syncDirectory(path.removingLastComponent())
    }
}
