// Finds, without writing a file, the sources that COPY, ADD and bind mounts would not find in the build context.
import FileTrees
import GoCompat
import Stages

/// Follows `FileCopier` on the names of a context. A wildcard may match nothing; the directory before it must exist, and
/// so must the target of each symlink that it matches. A malformed pattern is left to the step.
struct SourcePresence<Context: ContextListing> {
    let context: Context

    private enum Entry {
        case file
        case directory(PathBytes)
    }

    /// Of a bind mount, which has no wildcards.
    func has(path: String) throws -> Bool { try entry(at: LinkWalk.parts(of: path.utf8)) != nil }

    func has(source pattern: String) throws -> Bool {
        guard let source = try? SourcePattern(pattern) else { return true }
        return try paths(of: source, pattern)?.allSatisfy { try entry(at: $0) != nil } ?? false
    }

    /// Of `COPY --parents`, which copies a symlink after the pivot as it is.
    func has(sourceWithParents pattern: String) throws -> Bool {
        guard let parents = try? ParentsPattern(pattern), let head = try? SourcePattern(parents.head) else {
            return true
        }
        let rest = LinkWalk.parts(of: parents.rest.utf8)
        return try paths(of: head, parents.head)?.allSatisfy { path in
            try entry(at: path) != nil && (GoGlob.hasWildcard(pattern) || hasEntry(named: path + rest))
        } ?? false
    }

    /// The path itself without wildcards; with them, the symlinks that they match. Nil when they have no directory.
    private func paths(of source: SourcePattern, _ pattern: String) throws -> [[PathBytes]]? {
        let base = source.base.map { PathBytes($0.utf8) }
        if source.wildcards.isEmpty { return [base] }
        guard case .directory(let directory)? = try entry(at: base) else { return nil }
        let depth = LinkWalk.parts(of: directory).count
        return try context.paths(below: directory, matching: ContextSelection([pattern], in: context)).compactMap {
            let parts = LinkWalk.parts(of: $0)
            guard parts.count == depth + source.wildcards.count,
                zip(source.wildcards, parts[depth...]).allSatisfy({ $0.matches($1) }),
                try context.linkTarget(at: $0) != nil
            else { return nil }
            return parts
        }
    }

    /// Whether the path exists, if only as a symlink to nothing.
    private func hasEntry(named parts: [PathBytes]) throws -> Bool {
        if try entry(at: parts) != nil { return true }
        guard let last = parts.last, case .directory(let directory)? = try entry(at: parts.dropLast()) else {
            return false
        }
        return try context.linkTarget(at: LinkWalk.joined(LinkWalk.parts(of: directory) + [last])) != nil
    }

    /// What a path leads to through its symlinks; nil for nothing, for a loop, and for `..` after a file.
    private func entry(at parts: [PathBytes]) throws -> Entry? {
        guard let end = try LinkWalk.end(of: parts, linkTarget: context.linkTarget) else { return nil }
        for left in end.left where try context.paths(below: left, matching: AllPaths()).first == left { return nil }
        if end.parts.isEmpty { return .directory([]) }
        guard let first = try context.paths(below: end.path, matching: AllPaths()).first else { return nil }
        return first == end.path ? .file : .directory(end.path)
    }
}

extension ContextTree {
    /// The sources for which `work` fails when it runs.
    func missingSources(of work: StageWork) throws -> [String] {
        let presence = SourcePresence(context: self)
        switch work {
        case .copy(let copy) where copy.source == .context:
            return try copy.patterns.filter {
                try !(copy.keepsParents ? presence.has(sourceWithParents: $0) : presence.has(source: $0))
            }
        case .run(let run):
            return try run.mounts.compactMap { mount in
                guard case .bind(.context, let source, _, _) = mount else { return nil }
                return try presence.has(path: source) ? nil : source
            }
        default: return []
        }
    }
}
