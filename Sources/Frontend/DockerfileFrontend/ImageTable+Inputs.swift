// The project as the inputs of stages that run on this host.
package import Fetching
import GitMappings
package import Stages
package import SystemPackage

extension ImageTable: StageInputs {
    package func writeContext(of stage: StageIndex, _ patterns: [String], into directory: FilePath) throws {
        if let git = try gitContexts.context(patterns) { return try git.write(into: directory) }
        try context(of: stage.image).write(patterns, into: directory)
    }

    package func contextName(of stage: StageIndex, _ patterns: [String]) throws -> String {
        try gitContexts.context(patterns)?.name(hashes) ?? context(of: stage.image).contentName(patterns: patterns)
    }

    package func file(
        _ remote: RemoteFile, of stage: StageIndex, into directory: FilePath
    ) async throws -> FetchedFile {
        try await remotes.file(remote.url, checksum: remote.checksum)
    }

    package func secret(_ id: String, of stage: StageIndex) throws -> [UInt8]? { try secret(id, of: stage.image) }
}
