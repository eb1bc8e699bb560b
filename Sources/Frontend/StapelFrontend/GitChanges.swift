// Compares the git mappings of a Stapel image with the commits that the stages below were built from.
import Digests
import FileTrees
import Projects
import Solver
import Stages
import StapelStages

/// It drafts the `gitCache` and `gitLatestPatch` stages, gives other stages their patches, and lists the changed files
/// for `weft explain`. The digests of those two stages need `git diff`, whose results are cached between builds.
struct GitChanges {
    let image: StapelImage
    let request: ExpansionRequest
    let mappings: [OpenMapping]
    let settings: StapelSettings

    /// The number of the last stage that brought git files.
    private var lastGitStage: Int? { request.stages.lastIndex { $0.rule.commitLabels != nil } }

    /// For each mapping, the commit whose files the stage below has.
    private var recordedCommits: [MappingCommit] {
        let labels = lastGitStage.flatMap { request.chosen[$0]?.labels }
        // The selection rule chooses no stage that lacks one of these labels.
        return mappings.map { mapping in
            labels.flatMap { MappingCommit(labels: $0, mapping: mapping.hash) } ?? mapping.files.commit
        }
    }

    struct MappedPatch {
        let files: any MappedFiles
        let earlier: MappingCommit
        let patch: GitPatch
        /// Covers the old files, the new ones and where they go.
        let key: BlobDigest
    }

    func gitCache() async throws -> StageDraft? {
        var size = 0
        for case let found? in try await patches() {
            size += try await cached("patch size", [found], parse: { Int($0) }) {
                try await found.files.fullPatchSize(since: found.earlier)
            }
        }
        return .gitCache(of: image, patchBytes: size)
    }

    func latestPatch() async throws -> StageDraft? {
        let patches = try await patches()
        guard patches.contains(where: { $0 != nil }) else { return nil }
        let hash = try await cached("patch hash", patches, parse: { BlobDigest($0) }) {
            var texts: [[UInt8]] = []
            for found in patches {
                if let found {
                    texts.append(try await found.files.patchText(since: found.earlier))
                } else {
                    texts.append([])
                }
            }
            return StageDraft.joinedHash(texts)
        }
        return .gitLatestPatch(of: image, patches: patches.map { $0?.patch }, textsHash: hash)
    }

    /// Returns one element for each mapping, which is nil where nothing changed.
    func patches() async throws -> [MappedPatch?] {
        var patches: [MappedPatch?] = []
        for (mapping, earlier) in zip(mappings, recordedCommits) {
            guard earlier.id != mapping.files.commit.id, let number = lastGitStage,
                let patch = try await UnusableStage.blaming(number, { try await mapping.files.patch(since: earlier) })
            else {
                patches.append(nil)
                continue
            }
            var key = InputHasher("patch")
            key.add([mapping.hash, earlier.id])
            key.add(patch.exact)
            patches.append(MappedPatch(files: mapping.files, earlier: earlier, patch: patch, key: key.finish()))
        }
        return patches
    }

    private func cached<Value: CustomStringConvertible>(
        _ kind: String, _ patches: [MappedPatch?], parse: (String) -> Value?, _ compute: () async throws -> Value
    ) async throws -> Value {
        var hasher = InputHasher(kind + " 1")
        for found in patches { hasher.add(found?.key) }
        let key = hasher.finish()
        if let known = settings.gitResults?.text(for: key).flatMap(parse) { return known }
        let value = try await compute()
        settings.gitResults?.set(value.description, for: key)
        return value
    }

    /// Lists the files that the stage's stageDependencies or its patch find changed: since this host's last build if git
    /// still has that commit, and otherwise since the stage below.
    func changedFiles(of kind: StageKind) async throws -> [ChangedFiles] {
        guard kind.bringsGitFiles, kind != .gitArchive, !mappings.isEmpty else { return [] }
        let lastBuild = settings.lastBuildLabels(request.image)
        var changes: [ChangedFiles] = []
        for (mapping, below) in zip(mappings, recordedCommits) {
            var commit: MappingCommit = below
            var paths: [String]? = nil
            if let last = MappingCommit(labels: lastBuild, mapping: mapping.hash),
                let found = try? await self.paths(of: kind, mapping, since: last),
                // A patch has all that the stage below lacks, changed since then or not.
                !found.isEmpty || kind.userStage != nil
            {
                commit = last
                paths = found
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
