// The `gitCache` and `gitLatestPatch` stages. Their digests need `git diff`, whose results are kept between builds.
import Digests
import FileTrees
import Projects
import Stages
import StapelStages

extension ImageExpansion {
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

    /// One for each mapping; nil where nothing changed.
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
}
