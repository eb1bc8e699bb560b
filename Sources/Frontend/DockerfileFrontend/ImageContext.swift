// The build context of one image: what its files are called in werf's digests and in input records.
import BuildInputs
import Digests
import DockerfileStages
import Fetching
import FileTrees
import Git
import GoCompat
import Projects
import Stages

final class ImageContext: ContextDigests, Sendable {
    let context: ContextTree
    /// What werf leaves out of digests: it asks the patterns in an older way (Digests.md#tree-checksum).
    let digestIgnore: any PathMatcher
    /// Builders may take files that werf's digests leave out.
    private let hasDeepExceptions: Bool
    private let listed = ListingCache<[TreeFile]>()
    let stagedFiles: StagedFiles

    private var tree: ProjectTree { context.tree }
    private var scope: PathBytes { context.scope }

    /// Digests count a Dockerfile in the context even where it is ignored; only werf 3 also copies it then.
    init(_ image: DockerfileImage, _ context: ContextTree) throws {
        let patterns = context.ignorePatterns
        let counted = try patterns.keepingDockerfile(of: image)
        self.context = context
        digestIgnore = IgnoreFile(
            isIgnored: { counted.matchesOnlyEqualDepth($0) },
            shouldGoThrough: { counted.shouldGoThrough(directory: $0) })
        hasDeepExceptions = patterns.hasDeepExceptions
        stagedFiles = StagedFiles(context, ignore: digestIgnore)
    }

    // MARK: Names

    func unstagedChecksum(sources: [String]) throws -> String {
        try context.checkCommitted(sources.map(Self.pattern))
        return try checksum(sources: sources)
    }

    func isCommitted(_ sources: [String]) -> Bool { (try? context.checkCommitted(sources.map(Self.pattern))) != nil }

    func areCommitted(_ patterns: [String]) -> Bool { (try? context.checkCommitted(patterns)) != nil }

    /// The same, committed or not.
    func checksum(sources: [String]) throws -> String {
        let checksum = try TreeChecksum.files(
            of: tree.tree, context: scope, ignore: digestIgnore, sources: sources, added: context.added)
        let patterns = sources.map(Self.pattern)
        let isWhole = try !takesMore(patterns) && !patterns.contains(where: leadsThroughLink)
        return isWhole ? checksum : try completed(checksum, patterns)
    }

    // MARK: What werf's digests leave out

    /// Two results must not share a name: `checksum` with the name of all that the patterns take.
    private func completed(_ checksum: String, _ patterns: [String]) throws -> String {
        JoinedHash.sha256([checksum, try context.digestSupplement(of: patterns)])
    }

    /// An exception of the ignore file such as `!**/src` brings back files that werf's digest leaves out.
    private func takesMore(_ patterns: [String]) throws -> Bool {
        guard hasDeepExceptions else { return false }
        let globs = try SourceGlobs.including(patterns)
        return try files(including: globs).contains { file in
            let path = GoPath.relative(file.path, to: scope)
            return globs?.isMatched(path) ?? true && !digestIgnore.isMatched(path)
        }
    }

    /// werf's digest has a committed link's own target then, and not what is there. Wildcards look through no link but a
    /// last one.
    private func leadsThroughLink(_ pattern: String) throws -> Bool {
        let path = GoPath.formatted((scope.isEmpty ? [] : scope + [slash]) + pattern.utf8)
        guard let found = try tree.tree.lookUp(path) else { return true }
        if case .found(let node) = found { return node.kind == .link }
        guard pattern.contains(where: "*?[".contains), let globs = try SourceGlobs.including([pattern]) else {
            return false
        }
        let depth = pattern.count { $0 == "/" }
        return try files(including: globs).contains { file in
            guard file.kind == .link else { return false }
            let path = GoPath.relative(file.path, to: scope)
            return path.count { $0 == slash } == depth && globs.isMatched(path)
        }
    }

    func stagedChecksum(globs: [String]) throws -> String {
        try context.checkCommitted(globs.map(Self.pattern))
        if !hasDeepExceptions, let checksum = try stagedFiles.literalChecksum(globs: globs) { return checksum }
        return try staged(globs.map(Self.pattern)) { try $0.sources(globs: globs) }
    }

    func stagedChecksum(paths: [String]) throws -> String {
        let patterns = paths.map(Self.pattern)
        try context.checkCommitted(patterns)
        return try staged(patterns) { try $0.sources(paths: patterns.map { Array($0.utf8) }) }
    }

    func contentName(patterns: [String]) throws -> String {
        try context.name(of: patterns)
    }

    func addFiles(_ patterns: [String], to hasher: inout InputHasher) throws {
        try context.checkCommitted(patterns)
        try context.addFiles(patterns, to: &hasher)
    }

    /// werf's checksum; the name of all files where that knows some of them only, or none.
    private func staged(_ patterns: [String], _ checksum: (ContextChecksumBox) throws -> String) throws -> String {
        let takesMore = try takesMore(patterns)
        do {
            let checksum = try stagedFiles.checksum(for: patterns, checksum)
            return takesMore ? try completed(checksum, patterns) : checksum
        } catch FileTreeError.noMatch(let sources) {
            if takesMore { return try completed("", patterns) }
            guard let hint = context.ignoredSourceHint(sources) else { throw FileTreeError.noMatch(sources) }
            throw BuildingError("\(FileTreeError.noMatch(sources)) \(hint)")
        }
    }

    // MARK: Files

    /// The committed files of the context that are not ignored, by their paths from the top of the work tree. Submodules in
    /// which `globs` match nothing may be left out.
    private func files(including globs: IncludeGlobs?) throws -> [TreeFile] {
        try context.openSubmodules(matching: globs.map { $0 as any PathMatcher } ?? AllPaths())
        return try listed.value(of: tree.tree, scope: scope, matcher: context.ignore, \.files)
    }

    /// A source as a path relative to the context.
    private static func pattern(_ source: String) -> String { PathText.relative(source) }
}

private let slash = UInt8(ascii: "/")
