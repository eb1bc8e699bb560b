// The names of the files of `weft docker build`'s contexts.
import BuildInputs
import DockerfileStages
import Fetching
import Stages

struct DirectoryDigests: ContextDigests {
    let inputs: InputTable
    let image: Int

    func contentName(directory: String, patterns: [String]) throws -> String {
        try inputs.contextName(of: StageIndex(image: image, number: 0), .directory(directory, patterns: patterns))
    }

    func contentName(patterns: [String]) throws -> String { throw Self.noCommit }
    func unstagedChecksum(sources: [String]) throws -> String { throw Self.noCommit }
    func stagedChecksum(globs: [String]) throws -> String { throw Self.noCommit }
    func stagedChecksum(paths: [String]) throws -> String { throw Self.noCommit }

    private static let noCommit = BuildingError(
        "an image of `weft docker build` has no commit, and no digest of werf's")
}
