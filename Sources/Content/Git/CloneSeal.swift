// Shows whether a cached clone is as the last complete fetch left it, and on the disk.
import Glibc
import Linux
import SystemPackage

/// The seal is the mtime of the clone's `config`: whatever is not newer was synced before. A time needs no file of weft's
/// own, which under sudo would be root's. The caller of `renew` holds the clone's fetch lock.
struct CloneSeal {
    private let directory: FilePath

    init(of directory: FilePath) { self.directory = directory }

    private func status(_ name: String) -> FileStatus? {
        try? Kernel.status(FileName(directory.appending(name).string), at: Kernel.workingDirectory)
    }

    /// Not the directory itself, whose time says when it was used, nor `lfs`, which git-lfs writes and checks.
    private var parts: [FilePath] {
        let names = (try? Kernel.names(in: Kernel.openDirectory(FileName(directory.string)))) ?? []
        return Set(names.map(\.text) + ["objects", "refs"]).subtracting(["lfs"]).map { directory.appending($0) }
    }

    /// False after a crash of the host or of a fetch, and after a change by another program.
    var isIntact: Bool {
        guard let config = status("config"), config.size > 0, status("HEAD")?.size ?? 0 > 0 else { return false }
        return parts.allSatisfy { TreeChanges(of: $0, after: config.modified).isEmpty }
    }

    /// - Parameter wasIntact: it was so before the changes.
    func renew(wasIntact: Bool) throws {
        guard let config = status("config"), !wasIntact || !isIntact else { return }
        // A write in the clock tick of the seal has the same time.
        let limit = FileTime(seconds: wasIntact ? config.modified.seconds - 1 : .min)
        for part in parts { try TreeChanges(of: part, after: limit).sync() }
        try Kernel.syncDirectory(directory)
        // Safety: the path is lent for the length of the call. Without times, mtime and ctime get the same one.
        let path = directory.appending("config").string
        try Kernel.check(unsafe utimensat(AT_FDCWD, path, nil, AT_SYMLINK_NOFOLLOW), "set the time of", path)
    }

    /// git leaves its lock files when it is killed, and then refuses to update what they lock.
    func removeLockFiles() throws {
        var scan = try TreeScan(of: directory.string) { !$0.name.elementsEqual("lfs".utf8) }
        while let entry = try scan.next() {
            guard entry.status.kind != .directory, entry.name.text.hasSuffix(".lock") else { continue }
            try Kernel.remove(entry.name, at: entry.parent)
        }
    }

    /// Leaves the directory, which is the fetch lock.
    func removeContents() throws {
        let folder = try Kernel.openDirectory(FileName(directory.string))
        for name in try Kernel.names(in: folder) { try Kernel.removeTree(name, at: folder) }
    }
}
