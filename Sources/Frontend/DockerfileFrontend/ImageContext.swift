// The build context of one image: which files belong to it, what they are called in digests, and how they get to disk.
import Digests
import DockerfileStages
import Fetching
import FileTrees
import Git
import Glibc
import GoCompat
import Images
import Projects
package import Stages
import SystemPackage

package final class ImageContext: ContextNames, Sendable {
    private let tree: ProjectTree
    private let hashes: BlobHashes
    private let scope: PathBytes
    let context: ContextTree
    /// What werf leaves out of digests: it asks the patterns in an older way (Digests.md#tree-checksum).
    private let digestIgnore: any PathMatcher
    /// Builders may take files that werf's digests leave out.
    private let hasDeepExceptions: Bool
    private let added: AddedFiles?
    private let addedPaths: [String]
    private let listed = ListingCache<[TreeFile]>()
    let stagedFiles: StagedFiles

    init(
        _ image: DockerfileImage, tree: ProjectTree, ignore: IgnorePatterns, digestIgnore: IgnorePatterns,
        hashes: BlobHashes, hasher: TreeHasher
    ) {
        self.tree = tree
        self.hashes = hashes
        self.digestIgnore = IgnoreFile(
            isIgnored: { digestIgnore.matchesOnlyEqualDepth($0) },
            shouldGoThrough: { digestIgnore.shouldGoThrough(directory: $0) })
        hasDeepExceptions = ignore.hasDeepExceptions
        scope = tree.contextPath(image.context)
        addedPaths = image.contextAddFiles
        added =
            image.contextAddFiles.isEmpty
            ? nil
            : AddedFiles(
                project: tree.projectDirectory, context: image.context, paths: image.contextAddFiles, hasher: hasher)
        context = ContextTree(tree, scope: scope, ignore: ignore, added: added, hashes: hashes, index: hasher.index)
        stagedFiles = StagedFiles(context, ignore: self.digestIgnore, hashes: hashes)
    }

    /// Throws when something that contextAddFiles names is not there, whether an instruction takes it or not.
    func checkAddedFiles() throws { try added?.checkPresence() }

    // MARK: Names

    package func unstagedChecksum(sources: [String]) throws -> String {
        try checkCommitted(sources.map(Self.pattern))
        return try checksum(sources: sources)
    }

    func isCommitted(_ sources: [String]) -> Bool { (try? checkCommitted(sources.map(Self.pattern))) != nil }

    func areCommitted(_ patterns: [String]) -> Bool { (try? checkCommitted(patterns)) != nil }

    /// The same, committed or not.
    func checksum(sources: [String]) throws -> String {
        let checksum = try TreeChecksum.files(
            of: tree.tree, context: scope, ignore: digestIgnore, sources: sources, added: added)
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

    package func stagedChecksum(globs: [String]) throws -> String {
        try checkCommitted(globs.map(Self.pattern))
        if !hasDeepExceptions, let checksum = try stagedFiles.literalChecksum(globs: globs) { return checksum }
        return try staged(globs.map(Self.pattern)) { try $0.sources(globs: globs) }
    }

    package func stagedChecksum(paths: [String]) throws -> String {
        let patterns = paths.map(Self.pattern)
        try checkCommitted(patterns)
        return try staged(patterns) { try $0.sources(paths: patterns.map { Array($0.utf8) }) }
    }

    package func contentName(patterns: [String]) throws -> String {
        try checkCommitted(patterns)
        return try context.name(of: patterns)
    }

    package func addFiles(_ patterns: [String], to hasher: inout InputHasher) throws {
        try checkCommitted(patterns)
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

    /// Writes what `patterns` take into `directory`, which is made.
    func write(_ patterns: [String], into directory: FilePath) throws {
        let selection = try context.selected(patterns)
        let times = times(of: selection)
        try Materialiser.write(
            selection.committed, below: scope, from: tree.contents, into: directory, times: times.files,
            folders: times.folders)
        guard let added, !selection.added.isEmpty else { return }
        try Materialiser.write(
            selection.added, of: added, into: directory, times: times.added, folders: times.folders)
    }

    /// Unix seconds, as `CheckoutTimes` gives them.
    private struct Times {
        let files: [Int64]
        let added: [Int64]
        /// Of all folders that those lie in, by their paths in the context.
        let folders: [PathBytes: Int64]
    }

    private func times(of selection: ContextTree.Files) -> Times {
        let times = CheckoutTimes(workTree: tree.workTree)
        let prefix = scope.isEmpty ? [] : scope + [slash]
        let paths = selection.committed.map { GoPath.relative($0.path, to: scope) } + selection.added.map(\.path)
        let folders = Array(ContextSelection.folders(holding: paths))
        let folderTimes = times.times(of: folders.map { $0.isEmpty ? scope : prefix + $0 })
        return Times(
            files: times.times(of: selection.committed.map(\.path)),
            added: times.times(of: selection.added.map { prefix + $0.path }),
            folders: Dictionary(uniqueKeysWithValues: zip(folders, folderTimes)))
    }

    // MARK: For other nodes

    /// What `patterns` take, by the digests of the bytes, and the folders that hold it.
    func shipped(_ patterns: [String]) throws -> (files: [ShippedFile], folders: [ContextFolder]) {
        let selection = try context.selected(patterns)
        let digests = try hashes.digests(of: selection.committed, from: tree.contents)
        let times = times(of: selection)
        var shipped: [ShippedFile] = []
        for ((file, digest), time) in zip(zip(selection.committed, digests), times.files) {
            let path = GoPath.relative(file.path, to: scope)
            shipped.append(ShippedFile(file, at: path, digest: digest, time: time, in: tree.contents))
        }
        let contents = try added?.contents(of: selection.added) ?? []
        for ((file, content), time) in zip(zip(selection.added, contents), times.added) {
            guard let digest = content.digest, let added else { continue }
            let entry = ContextEntry(path: file.path, kind: file.kind.shipped, digest: digest.blob, modified: time)
            shipped.append(ShippedFile(entry: entry, source: .onDisk(file, added)))
        }
        return (shipped, ContextFolder.sorted(times.folders))
    }

    // MARK: Giterminism

    private func checkCommitted(_ patterns: @autoclosure () -> [String]) throws {
        try tree.checkCommitted {
            let globs = try SourceGlobs.including(patterns())
            let exceptions = try ExcludeGlobs(addedPaths)
            let included: any PathMatcher = globs.map { $0 as any PathMatcher } ?? AllPaths()
            return BasePath(scope, AllOf([context.ignore, included, exceptions]))
        }
    }

    /// A source as a path relative to the context.
    private static func pattern(_ source: String) -> String { PathText.relative(source) }
}

private let slash = UInt8(ascii: "/")

extension FileKind {
    var shipped: ContextEntry.Kind {
        switch self {
        case .link: .link
        case .executable: .executable
        default: .file
        }
    }
}
