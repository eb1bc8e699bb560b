// Measures a directory tree that nothing should change any more.
package import Layers
package import Linux

/// The hash covers the path, owner, mode, size and modification time of each entry. It leaves out ctimes, which a further
/// hard link or a copy of the store changes too.
package struct TreeFingerprint {
    package private(set) var hash: UInt64 = 0
    package private(set) var entryCount: Int64 = 0
    package private(set) var byteCount: Int64 = 0
    /// The latest modification time of any entry; nil for an empty tree.
    package private(set) var newest: FileTime?

    package init(of root: Directory) throws {
        try TreeWalk.run(root) { entry in
            let status = entry.status
            let size = status.kind == .directory ? 0 : status.size
            let time = status.kind == .directory ? 0 : status.modified.unixNanoseconds
            let numbers = [Int64(status.permissions), Int64(status.owner), Int64(status.group), size, time]
            hash &+= numbers.reduce(entry.path.reduce(0) { Self.mix($0, Int64($1)) }, Self.mix)
            entryCount += 1
            byteCount += size
            newest = max(newest ?? status.modified, status.modified)
            return true
        }
    }

    private static func mix(_ hash: UInt64, _ number: Int64) -> UInt64 {
        let product = (hash ^ UInt64(bitPattern: number)) &* 0x9e37_79b9_7f4a_7c15
        return product ^ product >> 32
    }
}
