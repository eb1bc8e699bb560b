// Single paths of other commits, looked up without reading their whole trees.
package import FileTrees
import GoCompat
import Synchronization

package final class CommitPaths: Sendable {
    /// Bytes of tree objects that are kept; beyond them all are dropped.
    private static let bytesMax = 64 << 20

    private let objects: ObjectReader
    private let trees = Mutex<(objects: [ObjectID: [UInt8]], byteCount: Int)>(([:], 0))

    package init(_ repository: Repository) { objects = repository.objects }

    /// Whether `path` holds the same in `commit` as in `tree`, or is in neither. False where a link or a submodule is on
    /// the way, and for a link.
    package func isEqual(_ path: PathBytes, in commit: Commit, to tree: FileTree) throws -> Bool {
        guard let found = try tree.lookUp(path) else { return false }
        var entry: (kind: FileKind, id: ObjectID)? = (.directory, commit.tree)
        for name in path.split(separator: GoPath.slash) {
            guard let (kind, id) = entry else { break }
            guard kind == .directory else { return false }
            entry = try FileTreeBuilder.entry(named: name, in: object(id), of: id)
        }
        guard case .found(let node) = found else { return entry == nil }
        return node.kind != .link && node.kind == entry?.kind && node.id == entry?.id
    }

    private func object(_ id: ObjectID) throws -> [UInt8] {
        try trees.withLock { trees in
            if let known = trees.objects[id] { return known }
            let bytes = try objects.object(id, type: "tree")
            if trees.byteCount > Self.bytesMax { trees = ([:], 0) }
            trees.objects[id] = bytes
            trees.byteCount += bytes.count
            return bytes
        }
    }
}
