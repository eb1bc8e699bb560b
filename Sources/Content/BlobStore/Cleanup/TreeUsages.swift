// The sizes of directories in the store, cached from one inventory to the next: a walk of a large one takes seconds.
import Layers
import Synchronization
import SystemPackage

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

    /// As far as it can be read.
    static func walk(_ path: FilePath) -> Usage {
        var (open, total) = ([path], Usage())
        while let folder = open.popLast() {
            for name in (try? Directory(folder).names()) ?? [] {
                let path = folder.appending(String(decoding: name, as: UTF8.self))
                guard let status = Disk.status(path) else { continue }
                total.bytes += Disk.storedBytes(status)
                total.inodes += 1
                if Disk.isDirectory(status) { open.append(path) }
            }
        }
        return total
    }
}
