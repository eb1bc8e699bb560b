// The files that differ between two trees of one repository, found by reading only the directories that differ.
import FileTrees
import GoCompat
import Synchronization

/// Shared by all questions about a repository: two directories are compared once.
final class TreeDiff: Sendable {
    typealias Entry = (kind: FileKind, id: ObjectID)

    struct Difference: Sendable {
        /// A name in a directory, or a path from the root.
        let path: PathBytes
        let old: Entry?
        let new: Entry?
    }

    struct Outcome {
        /// Files and links.
        var files: [Difference] = []
        /// A submodule of interest differs. It was not entered.
        var hasSubmodule = false
        /// The changed `.gitattributes` that may apply to unchanged files.
        var attributes: [ObjectID] = []
    }

    private struct Pair: Hashable {
        let old: ObjectID?
        let new: ObjectID?
    }

    private struct Query {
        let scope: PathBytes
        let matcher: any PathMatcher
        let limit: Int
        var visited = 0
    }

    /// Differences that are cached; beyond them all are dropped.
    private static let cachedMax = 100_000
    private static let attributesName = Array(".gitattributes".utf8)

    private let objects: ObjectReader
    private let cache = Mutex<(levels: [Pair: [Difference]], count: Int)>(([:], 0))

    init(_ objects: ObjectReader) { self.objects = objects }

    /// Selects as `FileTree.files(scope:matcher:)` does. Throws after `limit` entries that differ.
    func compare(
        _ old: ObjectID, _ new: ObjectID, scope: PathBytes = [], matcher: any PathMatcher = AllPaths(),
        limit: Int = 2 * FileTree.filesMax
    ) throws -> Outcome {
        var query = Query(scope: scope, matcher: matcher, limit: limit)
        var outcome = Outcome()
        if matcher.isOfInterest(scope) || !scope.isEmpty {
            try walk(Pair(old: old, new: new), at: [], depth: 0, &query, &outcome)
        }
        return outcome
    }

    private func walk(
        _ pair: Pair, at directory: PathBytes, depth: Int, _ query: inout Query, _ outcome: inout Outcome
    ) throws {
        guard pair.old != pair.new else { return }
        guard depth <= FileTree.depthMax else {
            throw FileTreeError.tooDeep(path: GoPath.text(directory), limit: FileTree.depthMax)
        }
        let prefix = directory.isEmpty ? [] : directory + [GoPath.slash]
        // Above the scope, the one name that leads to it.
        let next = query.scope.dropFirst(prefix.count).prefix { $0 != GoPath.slash }
        for entry in try differences(pair) {
            if entry.path == Self.attributesName, pair.old != nil, pair.new != nil {
                outcome.attributes += [entry.old, entry.new].compactMap { Self.file($0)?.id }
            }
            guard next.isEmpty || entry.path[...] == next else { continue }
            query.visited += 1
            guard query.visited <= query.limit else { throw FileTreeError.tooManyFiles(limit: query.limit) }
            let path = prefix + entry.path
            let isAboveScope = path.count < query.scope.count
            let old = Self.file(entry.old)
            let new = Self.file(entry.new)
            if old != nil || new != nil, !isAboveScope, query.matcher.isMatched(path) {
                outcome.files.append(Difference(path: path, old: old, new: new))
            }
            let inner = Pair(old: Self.directory(entry.old), new: Self.directory(entry.new))
            let hasSubmodule = entry.old?.kind == .submodule || entry.new?.kind == .submodule
            guard inner.old != inner.new || hasSubmodule, isAboveScope || query.matcher.isOfInterest(path) else {
                continue
            }
            if hasSubmodule { outcome.hasSubmodule = true }
            try walk(inner, at: path, depth: depth + 1, &query, &outcome)
        }
    }

    private static func file(_ entry: Entry?) -> Entry? { entry?.kind.hasContent == true ? entry : nil }

    private static func directory(_ entry: Entry?) -> ObjectID? { entry?.kind == .directory ? entry?.id : nil }

    /// The entries that differ, in no order.
    private func differences(_ pair: Pair) throws -> [Difference] {
        try cache.withLock { cache in
            if let known = cache.levels[pair] { return known }
            var old = Dictionary(try entries(pair.old).map { ($0.name, ($0.kind, $0.id)) }) { first, _ in first }
            var found: [Difference] = []
            for (name, kind, id) in try entries(pair.new) {
                let before: Entry? = old.removeValue(forKey: name)
                guard before?.kind != kind || before?.id != id else { continue }
                found.append(Difference(path: PathBytes(name), old: before, new: (kind, id)))
            }
            found += old.map { Difference(path: PathBytes($0.key), old: $0.value, new: nil) }
            if cache.count > Self.cachedMax { cache = ([:], 0) }
            cache.levels[pair] = found
            cache.count += found.count + 1
            return found
        }
    }

    private func entries(_ tree: ObjectID?) throws -> [(name: ArraySlice<UInt8>, kind: FileKind, id: ObjectID)] {
        guard let tree else { return [] }
        return try FileTreeBuilder.entries(in: objects.object(tree, type: "tree"), of: tree)
    }
}
