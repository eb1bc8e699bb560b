// Keeps `weft mesh drain` in force across a restart, with a file in the node's store.
import BlobStore
import Linux
import SystemPackage

/// `DrainFile` is a file of which only the existence counts. It is empty, so that a disk without free blocks can hold
/// it.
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
