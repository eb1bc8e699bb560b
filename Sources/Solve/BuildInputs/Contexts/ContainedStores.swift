// Keeps stores out of build contexts, where `COPY . /` would put other builds' layers into an image.
import BlobStore
import Fetching
package import FileTrees
import GoCompat
import Linux

/// A store is known by its directories and not by its path, so no spelling, link or bind mount hides it, and the stores
/// of nodes and of other builds count too.
package enum ContainedStores {
    private static let names = Store.identifyingDirectories.map { PathBytes($0.utf8) }

    /// For `TreeHasher.skipsFolder`.
    @Sendable package static func isStore(_ directory: PathBytes) -> Bool {
        names.allSatisfy { name in
            let path = directory + [GoPath.slash] + name
            return (try? Kernel.status(FileName(bytes: path), at: Kernel.workingDirectory))?.kind == .directory
        }
    }

    /// For the entries of a context that no walk of this host has listed, such as a buildx client's. Throws if the context
    /// is itself a store, because its other files could not be told from the store's.
    static func removing(from entries: [DirectoryFiles.Entry]) throws -> [DirectoryFiles.Entry] {
        var counts: [PathBytes: Int] = [:]
        for entry in entries where entry.kind == .directory {
            let cut = entry.path.lastIndex(of: GoPath.slash)
            guard names.contains(PathBytes(entry.path[(cut.map { $0 + 1 } ?? 0)...])) else { continue }
            counts[PathBytes(entry.path[..<(cut ?? 0)]), default: 0] += 1
        }
        let stores = counts.filter { $0.value == names.count }.map(\.key)
        guard !stores.isEmpty else { return entries }
        guard !stores.contains([]) else {
            throw BuildingError(
                "the build context is itself a store of weft, so the image would get other builds' layers: give the store "
                    + "a directory of its own with --backend-storage-path")
        }
        return entries.filter { entry in
            !stores.contains { entry.path == $0 || GoPath.isStrictlyInside(entry.path, base: $0) }
        }
    }
}
