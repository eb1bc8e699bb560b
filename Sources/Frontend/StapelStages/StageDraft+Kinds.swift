// werf's inputs for each kind of Stapel stage, and those that only the record has (Digests.md#stapel-images).
package import Digests
import GoCompat
package import Projects
package import Stages

/// An image or a stage that another image starts on or imports from.
package struct SourceImage: Hashable, Sendable {
    /// `REPO:TAG`, or the external reference.
    package let reference: String
    package let stageID: String
    package let contentDigest: String

    package init(reference: String, stageID: String, contentDigest: String) {
        self.reference = reference
        self.stageID = stageID
        self.contentDigest = contentDigest
    }

    package init(external reference: String) {
        let id = "external-image:" + reference
        self.init(reference: reference, stageID: id, contentDigest: id)
    }
}

package struct ResolvedImport: Sendable {
    package let item: StapelImport
    package let source: SourceImage
    /// Nil: the import counts by its source's content digest.
    package let checksum: ImportChecksum?

    package init(_ item: StapelImport, source: SourceImage, checksum: ImportChecksum?) {
        self.item = item
        self.source = source
        self.checksum = checksum
    }
}

extension StageDraft {
    /// Each further step of this size in the patch is another `gitCache` stage.
    package static let patchStepBytes = 1 << 20

    /// - Parameters:
    ///   - base: of a base in the project.
    ///   - latestID: of an external base under `fromLatest`.
    package static func from(_ image: StapelImage, base: SourceImage? = nil, latestID: String = "") -> StageDraft {
        let name = image.baseName
        var draft = StageDraft(.from, text: "from: " + name, at: image.location)
        let versions = [image.cacheVersion, image.fromCacheVersion, latestID].filter { !$0.isEmpty }
        draft.hash(versions + image.mounts.flatMap(\.words) + [base?.contentDigest ?? name])
        draft.note("cacheVersion", image.cacheVersion)
        draft.note("fromCacheVersion", image.fromCacheVersion)
        draft.note("latest base", latestID)
        for mount in image.mounts { draft.note("mount", mount.words) }
        // Variants of one digest share their content digest.
        draft.note("from", base?.stageID ?? name)
        draft.labels[StageLabel.parentName] = base?.stageID
        return draft
    }

    /// - Parameter dependencies: one for each git mapping; nil where it has no patterns for the stage.
    package static func user(
        _ kind: StageKind, _ stage: UserStage, of image: StapelImage, dependencies: [DependencyChecksum?]
    ) -> StageDraft {
        let commands = image.commands(of: stage)
        let builder = image.builder == .shell ? "shell" : "ansible"
        var draft = StageDraft(
            kind, text: "\(builder).\(stage.rawValue)", at: image.scripts[stage]?.location ?? image.location)
        let words = image.builderWords(of: stage)
        draft.hash(
            stage == .beforeInstall
                ? words : [JoinedHash.sha256(words), JoinedHash.sha256(dependencies.map { $0?.werf ?? "" })])
        draft.note(builder, commands)
        draft.note(stage.rawValue + "CacheVersion", image.scripts[stage]?.cacheVersion ?? "")
        draft.note("cacheVersion", image.builderCacheVersion)
        if image.network == "none", !commands.isEmpty { draft.note("network", "none") }
        for case (let mapping, let checksum?) in zip(image.git, dependencies) {
            draft.note("stageDependencies of " + mapping.files.to, checksum.exact.description)
        }
        return draft
    }

    /// - Parameter dependencies: each with the last stage of its image.
    package static func dependencies(
        _ kind: StageKind, of image: StapelImage, imports: [ResolvedImport],
        dependencies: [(item: StapelDependency, source: SourceImage)]
    ) -> StageDraft {
        let sources = imports.map(\.item.sourceName) + dependencies.map(\.item.image)
        var draft = StageDraft(
            kind, text: listing(imports.isEmpty ? "dependencies" : "import", sources),
            at: imports.first?.item.location ?? image.location)
        var words: [String] = []
        for resolved in imports {
            let files = resolved.item.files
            let id = resolved.item.id
            let shown = "import of \(files.add) from \(resolved.item.sourceName)"
            draft.note(files, of: "import")
            // An exact checksum shows by itself whether weft 0.1.0 selected other files.
            if resolved.item.selection.hasRsyncGlobs, resolved.checksum?.exact == nil { draft.note("globs", "rsync") }
            draft.labels["werf-import-source-stage-id-" + id] = resolved.source.stageID
            if let checksum = resolved.checksum {
                words += [checksum.werf, files.to, files.group, files.owner]
                draft.note(
                    "imported files at " + files.to, [checksum.werf, checksum.exact?.description ?? ""], shown: shown)
                draft.labels["werf-import-checksum-" + id] = checksum.werf
            } else {
                words += [resolved.source.contentDigest, files.add, files.to, files.group, files.owner]
                words += [files.joinedGlobs.includes, files.joinedGlobs.excludes]
                draft.note("imported files at " + files.to, [resolved.source.stageID], shown: shown)
            }
        }
        for (item, source) in dependencies {
            words += item.words(naming: source.reference)
            draft.note(
                "dependency", [source.reference] + item.imports.map { "\($0.targetEnv)=\($0.type.rawValue)" },
                shown: "dependency " + item.image)
            draft.labels[StageLabel.dependencyPrefix + JoinedHash.sha256([source.stageID])] = source.stageID
        }
        draft.hash(words)
        return draft
    }

    /// - Parameter areFiles: for each mapping, whether its `add` is a file.
    package static func gitArchive(of image: StapelImage, areFiles: [Bool]) -> StageDraft {
        var draft = git(.gitArchive, of: image)
        draft.hash(image.git.map(\.parametersHash).sorted())
        for (mapping, isFile) in zip(image.git, areFiles) {
            let type = isFile ? "file" : "directory"
            draft.note(mapping.files, of: "git")
            draft.note("git source", [mapping.remote?.displayName ?? "own", type, mapping.parametersHash])
            draft.labels[MappingCommit.label("type", of: mapping.parametersHash)] = type
        }
        return draft
    }

    /// Nil for a patch below one step.
    package static func gitCache(of image: StapelImage, patchBytes: Int) -> StageDraft? {
        guard patchBytes >= patchStepBytes else { return nil }
        var draft = git(.gitCache, of: image)
        draft.hash([String(patchBytes / patchStepBytes)])
        draft.note("patch size in MiB", String(patchBytes / patchStepBytes))
        return draft
    }

    /// - Parameters:
    ///   - patches: one for each mapping; nil where nothing changed.
    ///   - textsHash: `joinedHash` of their texts, with an empty one for nil.
    package static func gitLatestPatch(of image: StapelImage, patches: [GitPatch?], textsHash: BlobDigest)
        -> StageDraft
    {
        var draft = git(.gitLatestPatch, of: image)
        draft.inputsHash = textsHash
        for case (let mapping, let changed?) in zip(image.git, patches) {
            draft.note("patch of " + mapping.files.to, changed.exact.description)
        }
        return draft
    }

    package static func dockerInstructions(_ docker: DockerDirectives) -> StageDraft {
        var draft = StageDraft(.dockerInstructions, text: "docker", at: docker.location)
        let fields: KeyValuePairs<String, [String]> = [
            "exactValues": docker.hasExactValues ? ["exact-values:::"] : [],
            "VOLUME": docker.volumes,
            "EXPOSE": docker.expose,
            "ENV": docker.environment.sortedPairs.flatMap { [$0.key, $0.value] },
            "LABEL": docker.labels.sortedPairs.flatMap { [$0.key, $0.value] },
            "CMD": [docker.command.text],
            "ENTRYPOINT": [docker.entrypoint.text],
            "WORKDIR": [docker.workingDirectory],
            "USER": [docker.user],
            "HEALTHCHECK": [docker.healthcheck],
        ]
        draft.hash(fields.flatMap(\.value))
        for (name, values) in fields where values != [""] { draft.note(name, values) }
        // werf's text of a list is not escaped, so two lists can share it.
        draft.note("CMD items", docker.command.items ?? [])
        draft.note("ENTRYPOINT items", docker.entrypoint.items ?? [])
        return draft
    }

    private static func git(_ kind: StageKind, of image: StapelImage) -> StageDraft {
        StageDraft(
            kind, text: listing("git", image.git.map(\.files.to)), at: image.git.first?.location ?? image.location)
    }

    /// `import: a, b, c and 2 more`
    private static func listing(_ directive: String, _ names: [String]) -> String {
        var seen: Set<String> = []
        let names = names.filter { seen.insert($0).inserted }
        let more = names.count > 3 ? " and \(names.count - 3) more" : ""
        return "\(directive): " + names.prefix(3).joined(separator: ", ") + more
    }
}

extension StapelDependency {
    func words(naming reference: String) -> [String] {
        ["Dependency", reference]
            + imports.flatMap {
                ["DependencyImport", JoinedHash.sha256(["Type", $0.type.rawValue, "TargetEnv", $0.targetEnv])]
            }
    }
}

extension StapelImage {
    /// werf's checksum of a user stage's builder is the hash of these words.
    func builderWords(of stage: UserStage) -> [String] {
        let versions = cacheVersions(of: stage)
        return commands(of: stage) + (versions.isEmpty ? [] : [JoinedHash.sha256(versions)])
    }
}

extension StapelMount {
    fileprivate var words: [String] {
        switch source {
        case .temporaryDirectory: [".", to, "tmp_dir"]
        case .buildDirectory: [".", to, "build_dir"]
        case .path(let path): [path, to, "custom_dir"]
        }
    }
}
