// Measures the sizes of directories in the store.
import Glibc
import Layers
import Synchronization
import SystemPackage

/// Sizes are cached from one inventory to the next, because a walk of a large directory takes seconds. A directory is
/// walked again when the caller gives another version for it.
final class TreeUsages: Sendable {
    struct Usage: Sendable {
        var bytes: Int64 = 0
        var inodes: Int64 = 1
    }

    private let known = Mutex<[ItemName: (version: Int64, usage: Usage)]>([:])

    /// - Parameter version: changes when the contents may have.
    func usage(of item: ItemName, at path: FilePath, version: Int64 = 0) -> Usage {
        if let cached = known.withLock({ $0[item] }), cached.version == version { return cached.usage }
        let usage = Self.walk(path)
        known.withLock { $0[item] = (version, usage) }
        return usage
    }

    func keep(only items: [StoredItem]) {
        known.withLock { known in
            let old = known
            known = [:]
            for item in items { known[item.name] = old[item.name] }
        }
    }

    /// Adds up the sizes below `path`, skipping what cannot be read.
    static func walk(_ path: FilePath) -> Usage {
        var open = [path]
        var total = Usage()
        // The layers of a cache mount share files.
        var linked: Set<UInt64> = []
        while let folder = open.popLast() {
            for name in (try? Directory(folder).names()) ?? [] {
                let path = folder.appending(String(decoding: name, as: UTF8.self))
                guard let status = Disk.status(path) else { continue }
                let isLinked = status.st_nlink > 1 && !Disk.isDirectory(status)
                guard !isLinked || linked.insert(UInt64(status.st_ino)).inserted else { continue }
                total.bytes += Disk.storedBytes(status)
                total.inodes += 1
                if Disk.isDirectory(status) { open.append(path) }
            }
        }
        return total
    }
}
