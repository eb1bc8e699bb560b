// One request for the next stage of a Stapel image: gathers what the stage's digest is made of.
import Digests
import Images
import Projects
import Reports
import Solver
import Stages
import StapelStages
import Tasks

struct ImageExpansion: Sendable {
    let image: StapelImage
    let request: ExpansionRequest
    let mappings: [OpenMapping]
    /// The mounts of the project's images that this one is built on.
    let declared: [StapelMount]
    let settings: StapelSettings
    let world: any StapelWorld

    /// Checksums and sources of one stage that are asked for at once.
    static let importsAtOnce = 16
    /// The MD5 of no bytes.
    private static let emptyChecksum = "d41d8cd98f00b204e9800998ecf8427e"

    var platform: Platform { settings.platforms[request.image].target }

    var mounts: [StapelMount] { image.mounts + declared }

    /// The publication of the stage below; nil for `from`, and in a dry run above a stage that would be built.
    var below: PublishedStage? { request.chosen[request.stages.count - 1] }

    /// Nil for a stage that is empty.
    func draft(_ kind: StageKind) async throws -> StageDraft? {
        if let stage = kind.userStage {
            var draft = StageDraft.user(kind, stage, of: image, dependencies: try await dependencies(of: stage))
            // Up to 0.4.0 the variable was not set.
            let variable = StapelCommands.gitSourcesVariable
            if !mappings.isEmpty, image.commands(of: stage).contains(where: { $0.contains(variable) }) {
                draft.note(variable, "set")
            }
            guard !mounts.isEmpty, !image.commands(of: stage).isEmpty else { return draft }
            // weft 0.1.0 removed them.
            draft.note("mount points", "kept")
            // Up to 0.4.0 the commands could miss the files of earlier stages.
            if mounts.contains(where: { [.temporaryDirectory, .buildDirectory].contains($0.source) }) {
                draft.note("mounts", "snapshots")
            }
            return draft
        }
        if let position = kind.position {
            let needs = neededImages
            return .dependencies(
                kind, of: image, imports: try await checksums(of: imports(at: position)),
                dependencies: image.dependencies.filter { $0.position == position }.map {
                    ($0, SourceImage(published($0.image, needs)))
                })
        }
        switch kind {
        case .from: return try await from()
        case .gitArchive:
            var draft = StageDraft.gitArchive(of: image, areFiles: mappings.map(\.files.isFile))
            // Up to 0.4.0 the stage could have the pointers.
            for mapping in mappings where try await mapping.files.hasLFSFiles() { draft.note("git-lfs", "objects") }
            return draft
        case .gitCache: return try await gitChanges.gitCache()
        case .gitLatestPatch: return try await gitChanges.latestPatch()
        default: return image.docker.map(StageDraft.dockerInstructions)
        }
    }

    func stage(_ draft: StageDraft) -> Stage {
        let index = StageIndex(image: request.image, number: request.stages.count - 1)
        var stage = draft.stage(
            of: image.name, platform: platform.nameInDigests,
            below: request.stages.last.map { ($0, index, below?.labels) },
            commits: mappings.map { ($0.hash, $0.files.commit) })
        let service = StageLabel.service(
            project: settings.project, builder: settings.builder, commit: settings.commit.hash, dependencies: [])
        stage.labels.merge(service) { own, _ in own }
        stage.labels["werf.io/base-image-id"] = below.map { .text($0.facts.imageID.description) }
        stage.ignoresCache = settings.noCache.covers(name: draft.kind.rawValue.lowercased())
        if let user = draft.kind.userStage, !image.commands(of: user).isEmpty {
            stage.deferredMounts = mounts.map { settings.mount($0, of: image, for: platform) }
        }
        if draft.kind == .from, case .image(let name) = image.base {
            stage.deferredBase = files(of: name, neededImages).facts.imageID
        }
        return stage
    }

    private func from() async throws -> StageDraft {
        guard case .image(let name) = image.base else { return .from(image, latestID: try await latestID()) }
        return .from(image, base: SourceImage(files(of: name, neededImages)))
    }

    /// Empty unless an external base has `fromLatest`.
    func latestID() async throws -> String {
        guard image.fromLatest, case .external(let name) = image.base else { return "" }
        return try await placed(image.location.description) { try await world.id(named: name, for: platform) }
            .description
    }

    // MARK: Git

    var gitChanges: GitChanges { GitChanges(image: image, request: request, mappings: mappings, settings: settings) }

    private func dependencies(of stage: UserStage) async throws -> [DependencyChecksum?] {
        var checksums: [DependencyChecksum?] = []
        for mapping in mappings {
            let patterns = mapping.config.stageDependencies[stage] ?? []
            let checksum = patterns.isEmpty ? nil : try await mapping.files.checksum(ofDependencies: patterns)
            for pattern in checksum?.unmatched ?? [] {
                world.warn(
                    "\(mapping.config.location): `\(pattern)` in stageDependencies.\(stage.rawValue) matches no file "
                        + "below \(mapping.config.files.add)")
            }
            checksums.append(checksum)
        }
        return checksums
    }

    // MARK: Other images

    /// Places in `request.dependencies`, by the image's name.
    var neededImages: [String: Int] { Dictionary(image.needs.enumerated().map { ($1, $0) }) { first, _ in first } }

    /// Returns the image as the build reports it, which is what a dependency names.
    func published(_ name: String, _ needs: [String: Int]) -> PublishedStage {
        request.dependencies[place(of: name, needs)]
    }

    /// Returns the stage to start on or to import from. An image that lacks `stage` gives its last one, as in werf. That is
    /// never its anchor, which may get a new tag for the same files.
    func files(of name: String, stage: UserStage? = nil, _ needs: [String: Int]) -> PublishedStage {
        let last = published(name, needs)
        guard request.dependencyStages.indices.contains(place(of: name, needs)) else { return last }
        let stages = request.dependencyStages[place(of: name, needs)]
        if let named = stage.flatMap({ stages[$0.rawValue] }) { return named }
        guard stages[AnchorInputs.stageName] != nil else { return last }
        return stages.values.first { $0.id.description == last.labels[StageLabel.parentName] } ?? last
    }

    private func place(of name: String, _ needs: [String: Int]) -> Int {
        guard let place = needs[name] else { preconditionFailure("\(name) is not among the image's needs") }
        return place
    }

    func imports(at position: ImportPosition) -> [(item: StapelImport, source: SourceImage)] {
        let needs = neededImages
        return image.imports.filter { $0.position == position }.map { item in
            switch item.source {
            case .image(let name): (item, SourceImage(files(of: name, stage: item.stage, needs)))
            case .external(let reference): (item, SourceImage(external: reference))
            }
        }
    }

    private func checksums(of imports: [(item: StapelImport, source: SourceImage)]) async throws -> [ResolvedImport] {
        guard !settings.hashesImportSources else {
            return imports.map { ResolvedImport($0, source: $1, checksum: nil) }
        }
        return try await mapBounded(imports, atOnce: Self.importsAtOnce) { item, source in
            let question = ImportSource(
                image: source.reference, stageID: source.stageID,
                id: item.sourceID(contentDigest: source.contentDigest, platform: platform.nameInDigests),
                selection: item.selection, platform: platform)
            let checksum = try await placed(item.location.description) {
                try await world.imports.checksum(of: question)
            }
            if checksum.werf == Self.emptyChecksum {
                world.warn("\(item.location): the import of \(item.files.add) from \(item.sourceName) matches no file")
            }
            return ResolvedImport(item, source: source, checksum: checksum)
        }
    }
}

extension SourceImage {
    init(_ stage: PublishedStage) {
        self.init(
            reference: stage.facts.name, stageID: stage.id.description,
            contentDigest: stage.labels[StageLabel.contentDigestName] ?? stage.id.digest.hex)
    }
}
