// Limits the number of files in a directory.
package import SystemPackage

package enum BoundedDirectory {
    /// Creates the directory, and deletes the files that were changed longest ago until one more fits.
    package static func makeRoom(in path: FilePath, countMax: Int) throws {
        try Kernel.ensureDirectory(path.string)
        let directory = try Handle.open(path: path.string)
        let names = try Kernel.names(in: directory)
        guard names.count >= countMax else { return }
        let dated = try names.compactMap { name in try Kernel.status(name, at: directory).map { ($0.modified, name) } }
        for (_, name) in dated.sorted(by: { $0.0 < $1.0 }).dropLast(countMax - 1) {
            try Kernel.remove(name, at: directory)
        }
    }
}
