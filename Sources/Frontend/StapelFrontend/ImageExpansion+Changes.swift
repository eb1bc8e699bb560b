// For `weft explain`: the files that a stage's stageDependencies or its patch find changed.
import Projects
import Solver
import Stages
import StapelStages

extension ImageExpansion {
    /// Since this host's last build where git still has that commit; otherwise since the stage below.
    func changedFiles(of kind: StageKind) async throws -> [ChangedFiles] {
        guard kind.bringsGitFiles, kind != .gitArchive, !mappings.isEmpty else { return [] }
        let lastBuild = settings.lastBuildLabels(request.image)
        var changes: [ChangedFiles] = []
        for (mapping, below) in zip(mappings, recordedCommits) {
            var (commit, paths): (MappingCommit, [String]?) = (below, nil)
            if let last = MappingCommit(labels: lastBuild, mapping: mapping.hash),
                let found = try? await self.paths(of: kind, mapping, since: last),
                // A patch has all that the stage below lacks, changed since then or not.
                !found.isEmpty || kind.userStage != nil
            {
                (commit, paths) = (last, found)
            }
            let isSinceLastBuild = paths != nil
            if paths == nil { paths = try await self.paths(of: kind, mapping, since: below) }
            guard let paths, !paths.isEmpty else { continue }
            changes.append(
                ChangedFiles(
                    destination: mapping.config.files.to, commit: commit.id, isSinceLastBuild: isSinceLastBuild,
                    paths: paths))
        }
        return changes
    }

    private func paths(of kind: StageKind, _ mapping: OpenMapping, since commit: MappingCommit) async throws -> [String]
    {
        guard let stage = kind.userStage else { return try await mapping.files.patch(since: commit)?.paths ?? [] }
        guard let patterns = mapping.config.stageDependencies[stage], !patterns.isEmpty else { return [] }
        return try await mapping.files.changedPaths(matching: patterns, since: commit)
    }
}
