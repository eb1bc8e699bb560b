// Removing or finding a file, and listing a directory by their paths.
import Glibc
package import Linux
package import SystemPackage

package enum FileSystemCall {
    package static func remove(_ path: FilePath) throws(SystemError) {
        try Kernel.remove(FileName(path.string), at: Kernel.workingDirectory)
    }

    /// Follows links.
    package static func isRegularFile(_ path: FilePath) -> Bool {
        (try? Kernel.status(FileName(Kernel.realPath(path).string), at: Kernel.workingDirectory))?.kind == .regular
    }

    package static func exists(_ path: FilePath) -> Bool {
        (try? Kernel.status(FileName(path.string), at: Kernel.workingDirectory)) != nil
    }

    /// Names in `folder`, at most `countMax` and in no order; none when it can't be read.
    package static func names(in folder: FilePath, countMax: Int) -> [String] {
        guard let directory = try? Kernel.open(FileName(folder.string), flags: O_RDONLY | O_DIRECTORY),
            let entries = try? Kernel.entries(in: directory, stoppingAfter: countMax)
        else { return [] }
        return entries.prefix(countMax).map { String(decoding: $0.name, as: UTF8.self) }
    }
}
