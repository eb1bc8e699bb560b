// The files of a build context: those of a commit, less the ignored ones, with those of contextAddFiles laid over them.
import Digests
package import FileTrees
import Git
package import GoCompat
import Stages
import Tasks

/// Looks only into the directories that a question leads to: the cost follows the sources, not the context.
package final class ContextTree: ContextListing, Sendable {
    struct Files {
        /// By their paths from the top of the work tree.
        var committed: [TreeFile]
        var added: [AddedFiles.File]
    }

    private struct AddedListing {
        let files: [AddedFiles.File]
        let byPath: [PathBytes: AddedFiles.File]
        let directories: Set<PathBytes>
    }

    /// What builders leave out.
    package let ignore: IgnoreFile
    let ignoreDepth: IgnoreDepth
    package let ignorePatterns: IgnorePatterns
    package let tree: ProjectTree
    package let scope: PathBytes
    package let added: AddedFiles?
    package let hashes: BlobHashes
    private let addedPaths: [String]
    private let index: FileIndex?
    private let listedAdded = OnceValue<AddedListing>()

    /// - Parameter spec: its directory is one of `tree`'s project.
    init(_ spec: ContextSpec, in tree: ProjectTree, hashes: BlobHashes, hasher: TreeHasher) {
        let ignore = spec.ignore
        self.tree = tree
        self.hashes = hashes
        index = hasher.index
        scope = tree.contextPath(spec.directory)
        addedPaths = spec.addedPaths
        added =
            addedPaths.isEmpty
            ? nil
            : AddedFiles(project: tree.projectDirectory, context: spec.directory, paths: addedPaths, hasher: hasher)
        ignorePatterns = ignore
        ignoreDepth = IgnoreDepth(ignore)
        self.ignore = IgnoreFile(ignore)
    }

    /// Throws when a file that `patterns` may take differs from the commit.
    package func checkCommitted(_ patterns: @autoclosure () -> [String]) throws {
        try tree.checkCommitted {
            let included: any PathMatcher = try SourceGlobs.including(patterns()) ?? AllPaths()
            return BasePath(scope, AllOf([ignore, included, try ExcludeGlobs(addedPaths)]))
        }
    }

    /// The files that `patterns` can read, as a checkout brings them.
    func selected(_ patterns: [String]) throws -> Files {
        let files = try files(below: [], matching: ContextSelection(patterns, in: self))
        return Files(committed: try tree.checkedOut(files.committed), added: files.added)
    }

    /// Runs none of git's filters.
    func fileIDs(_ patterns: [String]) throws -> [(path: [UInt8], id: [UInt8])] {
        let files = try files(below: [], matching: ContextSelection(patterns, in: self))
        var ids = files.committed.map {
            (path: GoPath.relative($0.path, to: scope), id: $0.id.bytes + [$0.kind.shipped.rawValue])
        }
        for (file, content) in zip(files.added, try added?.contents(of: files.added) ?? []) {
            if let digest = content.digest {
                ids.append((file.path, digest.blob.rawBytes + [file.kind.shipped.rawValue]))
            }
        }
        return ids
    }

    // MARK: Names

    /// The `ContextDigest` of the selected files. It holds no time, no commit and nothing of this host.
    /// Throws when one of them is not committed.
    package func name(of patterns: [String]) throws -> String {
        try checkCommitted(patterns)
        let key = try cacheKey(patterns)
        if let key, let known = index?.name(for: key) { return known }
        let files = try selected(patterns)
        let name = try name(of: files)
        // What git's filters make of a file depends on this host's configuration, which is not in the key.
        if let key, try !tree.mayFilter(files.committed) { index?.remember(name: name, for: key) }
        return name
    }

    /// The name that completes werf's checksum of `patterns`.
    package func digestSupplement(of patterns: [String]) throws -> String {
        let listing = try tree.tree.listing(scope: scope, matcher: BasePath(scope, ignore), entering: tree.tree.isOpen)
        var files = try overlaid(listing.files, below: [], matching: AllPaths())
        let paths = files.committed.map { GoPath.relative($0.path, to: scope) } + files.added.map(\.path)
        let selection = try SupplementSelection(patterns, links: linkTargets(among: files))
        let needed = listing.skipped.filter { selection?.mayReach(GoPath.relative($0, to: scope)) ?? true }
        guard needed.isEmpty else {
            for submodule in needed { _ = try tree.tree.entries(at: submodule) }
            return try digestSupplement(of: patterns)
        }
        if let selection {
            let chosen = selection.choose(among: paths)
            files = Files(
                committed: zip(files.committed, chosen).filter(\.1).map(\.0),
                added: zip(files.added, chosen[files.committed.count...]).filter(\.1).map(\.0))
        }
        return try name(of: Files(committed: tree.checkedOut(files.committed), added: files.added))
    }

    private func linkTargets(among files: Files) throws -> [PathBytes: PathBytes] {
        let links = files.committed.filter { $0.kind == .link }
        var targets: [PathBytes: PathBytes] = [:]
        for (link, target) in zip(links, try tree.contents.linkTargets(of: links)) {
            targets[GoPath.relative(link.path, to: scope)] = target
        }
        for file in files.added where file.kind == .link { targets[file.path] = try added?.linkTarget(of: file) }
        return targets
    }

    /// The context's tree id stands for all its files. Nil with contextAddFiles, which are in no tree.
    private func cacheKey(_ patterns: [String]) throws -> ContentDigest? {
        guard added == nil, index != nil, let root = try tree.tree.node(at: scope), root.kind == .directory else {
            return nil
        }
        let outer = scope.isEmpty ? [] : [[]] + ContextSelection.folders(of: scope)
        let attributes = try outer.map { try tree.tree.node(at: $0 + "/.gitattributes".utf8)?.id.hex ?? "" }
        let lists = [
            ["context name", ContextSelection.version, root.id.hex], attributes, ignorePatterns.texts, patterns,
        ]
        let key = lists.map { list in list.map { "\($0.utf8.count):\($0)" }.joined() }.joined(separator: ";")
        return ContentDigest(of: Array(key.utf8))
    }

    private func name(of files: Files) throws -> String {
        var name = ContextDigest()
        let paths = files.committed.lazy.map { [scope] in GoPath.relative($0.path, to: scope) }
        try name.add(files.committed, at: paths, from: tree.contents, hashes)
        if let added, !files.added.isEmpty {
            for (file, content) in zip(files.added, try added.contents(of: files.added)) {
                guard let digest = content.digest else { continue }
                name.add(path: file.path, kind: file.kind.shipped, content: digest.blob.rawBytes, isGit: false)
            }
        }
        return name.finish()
    }

    // MARK: Listing

    package func linkTarget(at path: PathBytes) throws -> PathBytes? {
        let listing = try addedListing()
        if let file = listing.byPath[path] { return file.kind == .link ? try added?.linkTarget(of: file) : nil }
        guard ignore.isMatched(path), !isReplaced(path, by: listing),
            let node = try tree.tree.node(at: fromTop(path)), node.kind == .link
        else { return nil }
        let link = TreeFile(path: fromTop(path), kind: .link, id: node.id, source: node.source)
        return try tree.contents.linkTargets(of: [link]).first
    }

    package func paths(below path: PathBytes, matching matcher: any PathMatcher) throws -> [PathBytes] {
        let files = try files(below: path, matching: matcher)
        return files.committed.map { GoPath.relative($0.path, to: scope) } + files.added.map(\.path)
    }

    func files(below path: PathBytes, matching matcher: any PathMatcher) throws -> Files {
        // An ignored submodule is not opened.
        let committed =
            try ignore.isOfInterest(path)
            ? tree.tree.files(scope: fromTop(path), matcher: BasePath(scope, AllOf([matcher, ignore]))) : []
        return try overlaid(committed, below: path, matching: matcher)
    }

    private func overlaid(_ committed: [TreeFile], below path: PathBytes, matching matcher: any PathMatcher) throws
        -> Files
    {
        let listing = try addedListing()
        if listing.files.isEmpty { return Files(committed: committed, added: []) }
        return Files(
            committed: committed.filter { !isReplaced(GoPath.relative($0.path, to: scope), by: listing) },
            added: listing.files.filter { file in
                (file.path == path || GoPath.isStrictlyInside(file.path, base: path)) && matcher.isMatched(file.path)
            })
    }

    func fromTop(_ path: PathBytes) -> PathBytes {
        scope.isEmpty || path.isEmpty ? scope + path : scope + [GoPath.slash] + path
    }

    private func addedListing() throws -> AddedListing {
        try listedAdded.value {
            let files = try added?.files() ?? []
            return AddedListing(
                files: files, byPath: Dictionary(uniqueKeysWithValues: files.map { ($0.path, $0) }),
                directories: Set(files.flatMap { ContextSelection.folders(of: $0.path) }))
        }
    }

    /// An added file takes the place of a committed one: of the same name, of a file or link where it needs a directory,
    /// and of all that a directory of its name holds.
    private func isReplaced(_ path: PathBytes, by added: AddedListing) -> Bool {
        added.directories.contains(path)
            || (ContextSelection.folders(of: path) + [path]).contains { added.byPath[$0] != nil }
    }
}

extension IgnoreFile {
    /// Matches what builders send of a context.
    init(_ patterns: IgnorePatterns) {
        self.init(
            isIgnored: { patterns.matches($0) },
            shouldGoThrough: { patterns.shouldGoThrough(directory: $0) || patterns.mayKeepSomething(below: $0) })
    }
}
