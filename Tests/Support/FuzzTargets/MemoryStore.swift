// A store in memory, empty for each input.
import BlobStore
import Glibc
import Layers
import SystemPackage

enum MemoryStore {
    /// Gone when `body` is over.
    static func use<Result>(
        _ body: (Store) throws(BrokenProperty) -> Result
    ) throws(BrokenProperty) -> Result {
        let memory = unsafe access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/var/tmp"
        let name = "weft-fuzz-\(UInt64.random(in: 1_000_000_000...9_999_999_999))"
        let store: Store
        do {
            store = try Store(root: FilePath(memory).appending(name))
        } catch {
            throw BrokenProperty(description: "no store: \(error)")
        }
        defer {
            try? store.close()
            try? Directory(FilePath(memory)).removeTree(Array(name.utf8))
        }
        return try body(store)
    }
}
