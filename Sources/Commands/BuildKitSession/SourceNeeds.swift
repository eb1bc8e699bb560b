// Which parts of a directory must be listed for some sources, as far as the symlinks of an earlier list tell.
import FileTrees
import GoCompat

/// Must stay a superset of what `ContextSelection` takes or asks about.
struct SourceNeeds {
    /// Nil before the first list.
    private let list: ListedTree?
    /// Elements, which may have wildcards. All at or below a match is needed.
    private(set) var patterns: Set<[PathBytes]> = []

    init(_ list: ListedTree?) { self.list = list }

    mutating func add(source: String) {
        add(path: source)
        add(wildcards: source)
        guard let parents = try? ParentsPattern(source) else { return }
        if GoPath.split(parents.head).isEmpty {
            patterns.insert(LinkWalk.parts(of: GoPath.belowRoot(parents.rest).utf8))
        } else {
            add(path: parents.head)
            add(wildcards: parents.head)
        }
    }

    /// Where `path` leads; nil when it has too many links or levels.
    @discardableResult mutating func add(path: String) -> LinkWalk.End? { add(LinkWalk.parts(of: path.utf8)) }

    @discardableResult private mutating func add(_ elements: [PathBytes]) -> LinkWalk.End? {
        guard let end = follow(elements) else { return nil }
        // A directory may be listed only for something in it.
        if list?.node(at: end.path)?.kind ?? .directory == .directory { patterns.insert(end.parts) }
        return end
    }

    private mutating func add(wildcards text: String) {
        guard let source = try? SourcePattern(text), !source.wildcards.isEmpty,
            let base = follow(source.base.map { PathBytes($0.utf8) })?.parts
        else { return }
        patterns.insert(base + LinkWalk.parts(of: text.utf8).suffix(source.wildcards.count))
        guard let list else { return }
        let matches = list.nodes(matching: BasePath(GoPath.joined(base), LeadingGlobs(source.wildcards)))
            .filter { $0.path.count { $0 == GoPath.slash } == base.count + source.wildcards.count - 1 }
        // Without a match the list does not tell whether the base exists.
        if matches.isEmpty, !base.isEmpty { add(base) }
        for match in matches {
            if case .link = match.kind { add(LinkWalk.parts(of: match.path)) }
        }
    }

    /// Where it gives up, the whole directory is needed.
    private mutating func follow(_ elements: [PathBytes]) -> LinkWalk.End? {
        let end = LinkWalk.end(of: elements) { [list] in list?.linkTarget(at: $0) }
        guard let end, end.parts.count <= FileTree.depthMax else {
            patterns.insert([])
            return nil
        }
        for path in end.left where list?.node(at: path) == nil { patterns.insert(LinkWalk.parts(of: path)) }
        return end
    }
}
