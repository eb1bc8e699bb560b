// The files that weft adds to a stage digest where werf's checksum misses some (Digests.md#tree-checksum).
import FileTrees
import GoCompat

/// It takes more than an instruction reads (`ContextSelection`). The set is part of published digests, so it must not
/// change.
struct SupplementSelection {
    /// Links that wildcards may find; beyond them the whole context is taken.
    private static let foundLinksMax = 10_000

    private let globs: IncludeGlobs
    /// The targets of all links, by their paths.
    private let links: [PathBytes: PathBytes]
    /// Links that were followed.
    private var followed: Set<PathBytes> = []
    /// Files, or folders with all that they hold.
    private var taken: Set<PathBytes> = []
    /// Paths that stay where they are: of folders any file will do.
    private var needed: Set<PathBytes> = []
    private var foundLinks = 0

    /// Nil stands for the whole context.
    init?(_ patterns: [String], links: @autoclosure () throws -> [PathBytes: PathBytes]) throws {
        guard let globs = try SourceGlobs.including(patterns) else { return nil }
        self.globs = globs
        self.links = try links()
        for pattern in patterns {
            guard add(pattern) else { return nil }
        }
        if taken.contains([]) { return nil }
    }

    /// For each of `paths`, which are those of the whole context, whether it is selected.
    func choose(among paths: [PathBytes]) -> [Bool] {
        var chosen = paths.map { globs.isMatched($0) || followed.contains($0) || holds(taken, $0) }
        guard !needed.isEmpty else { return chosen }
        var lacking = needed
        for (path, isChosen) in zip(paths, chosen) where isChosen && !lacking.isEmpty {
            lacking.subtract(Self.prefixes(of: path))
        }
        for (index, path) in paths.enumerated() where !lacking.isEmpty && holds(lacking, path) {
            chosen[index] = true
            lacking.subtract(Self.prefixes(of: path))
        }
        return chosen
    }

    /// False when no file or link in `directory` could change the selection, or be part of it.
    func mayReach(_ directory: PathBytes) -> Bool {
        directory.isEmpty || globs.isOfInterest(directory)
            || taken.union(needed).contains {
                $0 == directory || GoPath.isStrictlyInside($0, base: directory)
                    || !$0.isEmpty && GoPath.isStrictlyInside(directory, base: $0)
            }
    }

    private func holds(_ set: Set<PathBytes>, _ path: PathBytes) -> Bool {
        !set.isEmpty && Self.prefixes(of: path).contains(where: set.contains)
    }

    /// The path, and the folders above it but the context itself.
    private static func prefixes(of path: PathBytes) -> [PathBytes] { ContextSelection.folders(of: path) + [path] }

    private func end(of parts: [PathBytes]) -> LinkWalk.End? { LinkWalk.end(of: parts) { links[$0] } }

    /// False when it can't be told what the pattern leads to.
    private mutating func add(_ pattern: String) -> Bool {
        let parts = LinkWalk.parts(of: pattern.utf8)
        // A mount's source is no pattern, whatever it holds.
        guard follow(parts), addWildcards(parts) else { return false }
        guard let pivot = pattern.firstRange(of: "/./") else { return true }
        return addWildcards(LinkWalk.parts(of: pattern[..<pivot.lowerBound].utf8))
    }

    /// All that a source leads to, when links are on its way; the globs take it otherwise.
    private mutating func follow(_ source: [PathBytes]) -> Bool {
        guard let end = end(of: source) else { return false }
        note(end)
        if !end.links.isEmpty { taken.insert(end.path) }
        return true
    }

    private mutating func note(_ end: LinkWalk.End) {
        followed.formUnion(end.links)
        needed.formUnion(end.left)
    }

    /// What is before the first wildcard is a folder, found through links; wildcards look through none, but a link that
    /// the last of them finds is a source.
    private mutating func addWildcards(_ parts: [PathBytes]) -> Bool {
        let first = parts.firstIndex { $0.contains { "*?".utf8.contains($0) } } ?? parts.endIndex
        guard let base = end(of: Array(parts[..<first])) else { return false }
        note(base)
        if !base.parts.isEmpty { needed.insert(base.path) }
        guard first < parts.endIndex else { return true }
        let isElsewhere = !base.links.isEmpty
        if isElsewhere { taken.insert(base.path) }
        let depth = base.parts.count + parts.count - first
        for link in links.keys {
            let place = LinkWalk.parts(of: link)
            guard place.count == depth, place.starts(with: base.parts), isElsewhere || globs.isMatched(link) else {
                continue
            }
            foundLinks += 1
            guard foundLinks <= Self.foundLinksMax, follow(place) else { return false }
        }
        return true
    }
}
