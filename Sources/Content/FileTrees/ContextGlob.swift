// Globs over the files of a context, as Go's filepath.Glob with `**` as any number of folders.
import GoCompat

extension ContextFiles {
    /// Paths that `glob` matches, sorted; the context itself is `.`. Folders reached through links count, `**` follows none.
    package func matches(of glob: String) throws(FileTreeError) -> [PathBytes] {
        let elements = GoPath.clean([GoPath.slash] + PathBytes(glob.utf8)).split(separator: GoPath.slash)
        var found: Set<PathBytes> = [[]]
        for element in elements {
            let pattern: GoGlob
            do { pattern = try GoGlob(GoPath.text(element)) } catch { throw .badPattern(error.pattern, error.reason) }
            var next: Set<PathBytes> = []
            for path in found {
                guard let node = try node(at: path, isLinkFollowed: true) else { continue }
                if element.elementsEqual("**".utf8) {
                    try collectFolders(node, path, into: &next)
                } else if let children = children(of: node) {
                    for name in children.keys where pattern.matches(name) { next.insert(joined(path, name)) }
                }
                guard next.count <= FileTree.filesMax else { throw .tooManyFiles(limit: FileTree.filesMax) }
            }
            found = next
        }
        return found.map { $0.isEmpty ? [UInt8(ascii: ".")] : $0 }.sorted { $0.lexicographicallyPrecedes($1) }
    }

    private func collectFolders(_ node: Int, _ path: PathBytes, into found: inout Set<PathBytes>) throws(FileTreeError)
    {
        try requireKnown(node)
        guard let children = children(of: node) else { return }
        found.insert(path)
        for (name, child) in children { try collectFolders(child, joined(path, name), into: &found) }
    }

    func joined(_ path: PathBytes, _ name: PathBytes) -> PathBytes {
        path.isEmpty || path == [UInt8(ascii: ".")] ? name : path + [GoPath.slash] + name
    }
}
