// Computes werf 3's checksums of the files of a build context (Digests.md#anchors).
import BuildInputs
import DockerfileStages
import FileTrees
import Git
import Stages

/// The image was built or found before, which has checked that these files are committed.
struct AnchorChecksums: AnchorContext {
    let image: ImageContext

    func unstagedChecksum(sources: [String]) throws -> String {
        let context = image.context
        return try TreeChecksum.files(
            of: context.tree.tree, context: context.scope, ignore: image.digestIgnore, sources: sources,
            added: context.added, entries: .named)
    }

    func stagedChecksum(globs: [String]) throws -> String {
        try image.stagedFiles.literalChecksum(globs: globs)
            ?? image.stagedFiles.checksum(for: globs.map(PathText.relative)) { try $0.sources(globs: globs) }
    }

    func stagedChecksum(parentsOf globs: [String]) throws -> String {
        try image.stagedFiles.checksum(for: globs.map(PathText.relative)) {
            try $0.sources(globs: globs, withPaths: true)
        }
    }

    func stagedChecksum(paths: [String]) throws -> String {
        let patterns = paths.map(PathText.relative)
        return try image.stagedFiles.checksum(for: patterns) { try $0.sources(paths: patterns.map { Array($0.utf8) }) }
    }

    func contentName(patterns: [String]) throws -> String { try image.contentName(patterns: patterns) }
}
