// Which parts of a directory must be listed for some sources, as far as the symlinks of an earlier list tell.
import FileTrees
import GoCompat

/// Must stay a superset of what `ContextSelection` takes or asks about.
struct SourceNeeds {
    /// Links on one way, as in `LinkWalk`.
    private static let linksMax = 40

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
            patterns.insert(Self.elements(GoPath.belowRoot(parents.rest).utf8))
        } else {
            add(path: parents.head)
            add(wildcards: parents.head)
        }
    }

    /// Where `path` leads; nil when it has too many links or levels.
    @discardableResult mutating func add(path: String) -> PathBytes? { add(Self.elements(path.utf8)) }

    @discardableResult private mutating func add(_ elements: [PathBytes]) -> PathBytes? {
        guard let end = follow(elements) else { return nil }
        let path = GoPath.joined(end)
        // A directory may be listed only for something in it.
        if list?.node(at: path)?.kind ?? .directory == .directory { patterns.insert(end) }
        return path
    }

    private mutating func add(wildcards text: String) {
        guard let source = try? SourcePattern(text), !source.wildcards.isEmpty,
            let base = follow(source.base.map { PathBytes($0.utf8) })
        else { return }
        patterns.insert(base + Self.elements(text.utf8).suffix(source.wildcards.count))
        guard let list else { return }
        let matches = list.nodes(matching: BasePath(GoPath.joined(base), Wildcards(globs: source.wildcards)))
            .filter { $0.path.count { $0 == GoPath.slash } == base.count + source.wildcards.count - 1 }
        // Without a match the list does not tell whether the base exists.
        if matches.isEmpty, !base.isEmpty { add(base) }
        for match in matches {
            if case .link = match.kind { add(Self.elements(match.path)) }
        }
    }

    /// Absolute targets and `..` stay inside the directory. Where it gives up, the whole directory is needed.
    private mutating func follow(_ elements: [PathBytes]) -> [PathBytes]? {
        var (end, ahead, linkCount) = ([PathBytes](), [PathBytes](elements.reversed()), 0)
        while let element = ahead.popLast() {
            if element == PathBytes("..".utf8) {
                guard !end.isEmpty else { continue }
                if list?.node(at: GoPath.joined(end)) == nil { patterns.insert(end) }
                end.removeLast()
                continue
            }
            end.append(element)
            guard linkCount <= Self.linksMax, end.count <= FileTree.depthMax else {
                patterns.insert([])
                return nil
            }
            guard case .link(let target)? = list?.node(at: GoPath.joined(end))?.kind else { continue }
            linkCount += 1
            end.removeLast(target.first == GoPath.slash ? end.count : 1)
            ahead += Self.elements(target).reversed()
        }
        return end
    }

    private static func elements(_ path: some Collection<UInt8>) -> [PathBytes] {
        path.split(separator: GoPath.slash).map { PathBytes($0) }.filter { $0 != [UInt8(ascii: ".")] }
    }
}

/// Paths with one element for each glob.
private struct Wildcards: PathMatcher {
    let globs: [GoGlob]

    func isMatched(_ path: PathBytes) -> Bool { depth(of: path) == globs.count }
    func shouldGoThrough(_ path: PathBytes) -> Bool { depth(of: path).map { $0 < globs.count } ?? false }

    /// Nil when an element does not match.
    private func depth(of path: PathBytes) -> Int? {
        let names = path.split(separator: GoPath.slash)
        return zip(globs, names).allSatisfy { $0.matches(PathBytes($1)) } ? names.count : nil
    }
}
