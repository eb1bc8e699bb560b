// Which files of a context an instruction can read: those that its sources take, and those that symlinks on the way lead to.
package import FileTrees
import GoCompat

/// What a selection asks of a context. Paths are relative to it, and a directory exists only where it holds a file.
package protocol ContextListing {
    /// Nil where no symlink is.
    func linkTarget(at path: PathBytes) throws -> PathBytes?
    /// The files and symlinks at or below `path` that `matcher` matches, always in the same order.
    func paths(below path: PathBytes, matching matcher: any PathMatcher) throws -> [PathBytes]
}

/// The instruction gets these files and no others, and its name is their hash. They are enough for COPY, ADD and bind
/// mounts, with `--parents` or without, to do what they would with the whole context, and to fail where they would. A
/// file too many costs a rebuild; a file too few makes a wrong image. Symlinks in a taken directory are not followed.
package struct ContextSelection: PathMatcher {
    /// Part of the key of cached names: raise it when the same sources select other files, or files get other names.
    static let version = "1"
    /// Symlinks that wildcards may find; beyond them the whole context is taken.
    static let foundLinksMax = 10_000

    /// Files, or directories with all that they hold; they need not exist.
    private var taken: Set<ArraySlice<UInt8>> = []
    /// The directories above those.
    private var above: Set<ArraySlice<UInt8>> = []
    /// Paths of which the instruction asks only whether they are a file, a directory or nothing.
    private var needed: Set<PathBytes> = []
    private var foundLinks = 0

    package init(_ patterns: [String], in context: some ContextListing) throws {
        // A source is read in each of the three ways. Where it is malformed for one, the instruction fails by itself.
        for pattern in patterns {
            try Task.checkCancellation()
            if let end = try follow(LinkWalk.parts(of: pattern.utf8), in: context) { take(end) }
            if let source = try? SourcePattern(pattern), !source.wildcards.isEmpty {
                for end in try expand(source, in: context) { take(end) }
            }
            if let parents = try? ParentsPattern(pattern) { try take(parents, in: context) }
        }
        // One file makes a directory exist. Inner directories go first: their files serve the outer ones.
        for path in needed.sorted(by: { $1.lexicographicallyPrecedes($0) }) where !path.isEmpty && !isMatched(path) {
            try Task.checkCancellation()
            guard try context.paths(below: path, matching: self).isEmpty else { continue }
            if let first = try context.paths(below: path, matching: AllPaths()).first { take(first) }
        }
    }

    package func isMatched(_ path: PathBytes) -> Bool {
        if taken.contains([]) { return true }
        for index in path.indices where path[index] == GoPath.slash && taken.contains(path[..<index]) { return true }
        return taken.contains(path[...])
    }

    package func shouldGoThrough(_ path: PathBytes) -> Bool { above.contains(path[...]) }

    private mutating func take(_ path: PathBytes) {
        taken.insert(path[...])
        above.insert([])
        for index in path.indices.reversed() where path[index] == GoPath.slash {
            guard above.insert(path[..<index]).inserted else { break }
        }
    }

    /// Where a path leads; takes the symlinks on the way. Nil when they are too many: the whole context is taken then.
    private mutating func follow(_ parts: [PathBytes], in context: some ContextListing) throws -> PathBytes? {
        guard let end = try LinkWalk.end(of: parts, linkTarget: context.linkTarget) else {
            take([])
            return nil
        }
        for link in end.links { take(link) }
        needed.formUnion(end.left)
        return end.path
    }

    /// Where the paths that `source` names lead, as `SourceGlob` and `FileCopier` find them on a disk.
    private mutating func expand(_ source: SourcePattern, in context: some ContextListing) throws -> [PathBytes] {
        guard let base = try follow(source.base.map { PathBytes($0.utf8) }, in: context) else { return [] }
        if source.wildcards.isEmpty { return [base] }
        needed.insert(base)
        let depth = LinkWalk.parts(of: base).count + source.wildcards.count
        var matches = [PathBytes]()
        var targets = [PathBytes]()
        for path in try context.paths(below: base, matching: BasePath(base, LeadingGlobs(source.wildcards))) {
            if let last = matches.last, GoPath.isStrictlyInside(path, base: last) { continue }
            let parts = LinkWalk.parts(of: path)
            guard parts.count == depth, try context.linkTarget(at: path) != nil else {
                matches.append(LinkWalk.joined(Array(parts.prefix(depth))))
                continue
            }
            foundLinks += 1
            guard foundLinks <= Self.foundLinksMax, let end = try follow(parts, in: context) else {
                take([])
                return []
            }
            targets.append(end)
        }
        return matches + targets
    }

    private mutating func take(_ pattern: ParentsPattern, in context: some ContextListing) throws {
        guard let source = try? SourcePattern(pattern.head) else { return }
        let heads = try expand(source, in: context)
        needed.formUnion(heads)
        var found: [PathBytes] = []
        for head in heads where !isMatched(head) {
            // A listing for each plain source would cost the number of sources times the size of their directory.
            if let path = pattern.literalPath, isMatched(head.isEmpty ? path : head + [GoPath.slash] + path) {
                continue
            }
            let matcher = AllOf([Outside(selection: self), BasePath(head, Parents(pattern: pattern))])
            found += try context.paths(below: head, matching: matcher)
        }
        for path in found { take(path) }
    }
}

extension ContextSelection {
    private struct Parents: PathMatcher {
        let pattern: ParentsPattern

        func isMatched(_ path: PathBytes) -> Bool { pattern.matches(path) }
        func shouldGoThrough(_ path: PathBytes) -> Bool { pattern.mayMatch(below: path) }
    }

    /// What is not taken yet.
    private struct Outside: PathMatcher {
        let selection: ContextSelection

        func isMatched(_ path: PathBytes) -> Bool { !selection.isMatched(path) }
        func shouldGoThrough(_ path: PathBytes) -> Bool { false }
    }

    package static func folders(of path: PathBytes) -> [PathBytes] {
        path.indices.filter { path[$0] == GoPath.slash }.map { PathBytes(path[..<$0]) }
    }
}
