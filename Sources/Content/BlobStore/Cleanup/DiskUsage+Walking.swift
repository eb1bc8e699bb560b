// Measures the disk space and the inodes of a file or directory.
import Glibc
import Layers
import SystemPackage

// Safety: each name gets its final zero byte.

extension DiskUsage {
    /// Adds up the blocks of `path` and of all below it, skipping what cannot be read.
    ///
    /// - Parameter countsLinked: is false for a directory whose hard links lead to the files of other items.
    init(of path: FilePath, countsLinked: Bool = true) {
        self.init()
        var open = [path]
        // The layers of a cache mount share files.
        var linked: Set<UInt64> = []
        while let next = open.popLast() {
            guard let status = Disk.status(next) else { continue }
            let isLinked = status.st_nlink > 1 && !Disk.isDirectory(status)
            guard !isLinked || countsLinked && linked.insert(UInt64(status.st_ino)).inserted else { continue }
            bytes += Disk.storedBytes(status)
            inodes += 1
            guard Disk.isDirectory(status) else { continue }
            // A name need not be UTF-8.
            for name in (try? Directory(next).names()) ?? [] {
                let child = unsafe FilePath(platformString: name.map(CChar.init(bitPattern:)) + [0])
                open.append(next.appending(child.components))
            }
        }
    }
}
