// The files of a context as werf's checksums of staged instructions see them.
import BuildInputs
import FileTrees
import Git
import GoCompat

final class StagedFiles: Sendable {
    private let context: ContextTree
    /// What werf leaves out of digests.
    private let ignore: any PathMatcher
    private let hashes: BlobHashes
    private let files = ListingCache<ContextFiles>()

    init(_ context: ContextTree, ignore: any PathMatcher) {
        self.context = context
        self.ignore = ignore
        hashes = context.hashes
    }

    /// werf's checksum of `globs` where it can be had without a list of the context.
    func literalChecksum(globs: [String]) throws -> String? {
        let tree = context.tree
        let scope = context.scope
        guard context.added == nil,
            let sources = try LiteralSources(
                tree.tree, scope: scope, ignore: context.ignorePatterns.texts.isEmpty ? nil : ignore),
            let checksum = sources.checksum(globs: globs, hashes: hashes)
        else { return nil }
        return try tree.conversions(scope).hasAttributes ? nil : checksum
    }

    /// Opens the submodules that `body` turns out to look into; a link may lead it to any.
    func checksum(for patterns: [String], _ body: (ContextChecksumBox) throws -> String) throws -> String {
        let tree = context.tree
        let scope = context.scope
        while true {
            let files = try files.value(of: tree.tree, scope: scope, matcher: ignore) { listing in
                var files = try ContextFiles(tree.checkedOut(listing.files), below: scope, contents: tree.contents)
                for (file, content) in try context.added?.contents() ?? [] { files.add(file.path, content) }
                for submodule in listing.skipped { files.skip(submodule, below: scope) }
                return files
            }
            do {
                return try body(ContextChecksumBox(files: files, contents: tree.contents, hashes: hashes))
            } catch FileTreeError.submoduleMissing(let submodule) {
                _ = try tree.tree.entries(at: submodule)
                // All that the instruction copies are opened together, so that the context is not listed once for each.
                try context.openSubmodules(matching: ContextSelection(patterns, in: context))
            }
        }
    }
}

/// Opens the existential so that the generic checksum can be asked.
struct ContextChecksumBox {
    let files: ContextFiles
    let contents: any FileContents
    let hashes: BlobHashes

    func sources(globs: [String], withPaths: Bool = false) throws -> String {
        try Self.globs(contents, self, globs, withPaths)
    }
    func sources(paths: [PathBytes]) throws -> String { try Self.paths(contents, self, paths) }

    private static func globs(_ contents: some FileContents, _ box: Self, _ globs: [String], _ withPaths: Bool) throws
        -> String
    {
        try ContextChecksum(box.files, contents: contents, hashes: box.hashes).sources(
            globs: globs, withPaths: withPaths)
    }

    private static func paths(_ contents: some FileContents, _ box: Self, _ paths: [PathBytes]) throws -> String {
        try ContextChecksum(box.files, contents: contents, hashes: box.hashes).sources(paths: paths)
    }
}
