// What a folder takes of the disk while others still write to it.
import Glibc
import Linux

// Safety: names are passed to system calls for the length of the call only.

package enum TreeSize {
    /// Folders below each other that are looked into; each holds a descriptor meanwhile.
    private static let depthMax = 200
    /// What st_blocks counts (stat(2)).
    private static let blockBytes: Int64 = 512

    /// Bytes of all that is below `path`. What went meanwhile, or can't be read, takes none.
    package static func bytes(below path: String) -> Int64 {
        guard let name = try? FileName(path), let folder = try? Kernel.openDirectory(name) else { return 0 }
        return bytes(in: folder, depth: 1)
    }

    private static func bytes(in folder: Handle, depth: Int) -> Int64 {
        let names = (try? Kernel.names(in: folder)) ?? []
        return names.reduce(0) { $0 + bytes(of: $1, in: folder, depth: depth) }
    }

    private static func bytes(of name: FileName, in folder: Handle, depth: Int) -> Int64 {
        var status = stat()
        guard unsafe fstatat(folder.raw, name.bytes, &status, AT_SYMLINK_NOFOLLOW) == 0 else { return 0 }
        guard status.st_mode & S_IFMT == S_IFDIR else {
            // Each of a file's names has its share.
            return Int64(status.st_blocks) * blockBytes / Int64(max(1, status.st_nlink))
        }
        guard depth < depthMax, let inner = try? Kernel.openDirectory(name, at: folder) else { return 0 }
        return bytes(in: inner, depth: depth + 1)
    }
}
