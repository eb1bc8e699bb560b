// A frontend that ends each image of another frontend with the stage by which werf 3 finds it (Digests.md#anchors).
import Digests
package import Images
package import Projects
import Reports
package import Solver
package import Stages
import Synchronization

/// An anchor changes no file. It has a manifest of its own, so that a cleanup can't delete it with the stage below.
package final class AnchorAppender: Frontend {
    /// Adds the inputs of the stages that build the requested image.
    package typealias AddInputs = @Sendable (ExpansionRequest, inout AnchorInputs) async throws -> Void

    package struct Target: Sendable {
        let image: ProjectImage
        let head: AnchorInputs
        /// That of the flags, for an image without the key.
        let compression: ImageCompression?
        let project: String

        package init(_ image: ProjectImage, of project: Project, platform: Platform, flags: ImageCompression?) {
            self.image = image
            self.project = project.name
            compression = image.compression == nil ? flags : nil
            head = AnchorInputs(
                platform: platform, isHostDefault: project.hasDefaultPlatform(image),
                compression: (image.compression ?? flags)?.format)
        }
    }

    private let inner: any Frontend
    /// By image number.
    private let targets: [Target]
    private let addInputs: AddInputs
    private let warn: @Sendable (String) -> Void
    private let ends = ImageEnds()
    /// The first image that has had each anchor in this build, with the stage below it.
    private let owners = Mutex<[StageDigest: (image: Int, below: StageID)]>([:])

    package init(
        _ inner: any Frontend, targets: [Target], warn: @escaping @Sendable (String) -> Void,
        addInputs: @escaping AddInputs
    ) {
        self.inner = inner
        self.targets = targets
        self.warn = warn
        self.addInputs = addInputs
    }

    package func expand(_ request: ExpansionRequest) async throws -> Expansion {
        var expansion = try await nextStages(request)
        for number in expansion.stages.indices { expansion.stages[number].selection.isReusedByWerf = false }
        return expansion
    }

    private func nextStages(_ request: ExpansionRequest) async throws -> Expansion {
        guard request.deferred == nil, let last = ends.last(before: request) else {
            return ends.postpone(try await inner.expand(request), of: request)
        }
        guard let below = request.chosen[last.number] else { return Expansion(stages: [], next: .needs([last])) }
        let image = targets[request.image].image
        let anchor: AnchorInputs
        do {
            anchor = try await inputs(of: request)
        } catch {
            try Task.checkCancellation()
            warn("the image \(image.displayName) gets no tag for werf 3, so deploy it by the build report: \(error)")
            return Expansion(stages: [], next: .done(last: last))
        }
        noteOwner(request.image, of: anchor.digest, below: below.id)
        let identity = try Self.identity(of: targets[request.image], below: below, request.dependencies)
        let stage = Self.stage(
            anchor, identity, of: targets[request.image], on: request.stages[last.number], at: last, chosen: below)
        return Expansion(
            stages: [stage], next: .done(last: StageIndex(image: request.image, number: request.stages.count)))
    }

    private func inputs(of request: ExpansionRequest) async throws -> AnchorInputs {
        let target = targets[request.image]
        var anchor = target.head
        for (name, stage) in zip(target.image.needs, request.dependencies) {
            anchor.add(image: name, anchor: stage.id.digest)
        }
        try await addInputs(request, &anchor)
        if let spec = target.image.imageSpec { anchor.add(stage: "imageSpec", spec.digestInputs) }
        return anchor
    }

    /// The record of a Stapel stage depends on the commits that were built before it, so the settings stand in for it.
    private static func identity(
        of target: Target, below: PublishedStage, _ dependencies: [PublishedStage]
    ) throws -> AnchorIdentity {
        var hasher = InputHasher("anchor")
        if let image = target.image.stapel {
            hasher.add(dependencies.map { AnchorIdentity.inputs(in: $0.labels) ?? $0.id.description })
            hasher.add(image.network ?? "")
            for mapping in image.git {
                for stage in UserStage.allCases { hasher.add(mapping.stageDependencies[stage] ?? []) }
            }
            hasher.add(
                try image.imageSpec.map {
                    try SpecPlan($0, image: image.name, project: target.project).inputs(below: "")
                })
        } else {
            hasher.add(InputRecord(labels: below.labels, of: below.id.digest)?.inputs.hex ?? below.id.description)
        }
        return AnchorIdentity(image: target.image.name, inputs: hasher.finish())
    }

    private static func stage(
        _ anchor: AnchorInputs, _ identity: AnchorIdentity, of target: Target, on below: Stage, at index: StageIndex,
        chosen: PublishedStage
    ) -> Stage {
        let name = AnchorInputs.stageName
        let image = target.image
        var rule = DigestRule(platform: below.rule.platform, keyword: name, inputs: anchor.inputs)
        rule.isAnchor = true
        let title = StageTitle(image: image.name, name: name, text: "tag for werf 3", place: image.location.description)
        // A stage on a config without history gets one entry for each layer.
        let changes: [ConfigChange] = image.imageSpec?.clearHistory == true ? [.clearHistory] : []
        var stage = Stage(
            title: title, publicity: .published, parent: index, work: .config, changes: changes, rule: rule)
        stage.form = below.form
        if let compression = target.compression {
            // The digest has the format of the flags, so the layers must have it too.
            stage.form.format = compression.format
            stage.form.level = compression.level
            stage.form.convertsLayers = true
        }
        stage.labels = identity.labels
        stage.labels[StageLabel.contentDigestName] = .contentDigest
        stage.labels[StageLabel.parentName] = .parentID
        // The record names the very stage below, so an anchor always has the files that weft has chosen.
        stage.selection = Selection(inputs: BlobDigest(of: Array(chosen.id.description.utf8)))
        stage.selection.needsRecord = true
        stage.selection.anchor = identity
        return stage
    }

    private func noteOwner(_ image: Int, of digest: StageDigest, below: StageID) {
        let owner = owners.withLock { owners in
            let owner = owners[digest] ?? (image, below)
            owners[digest] = owner
            return owner
        }
        guard owner.image != image, owner.below != below else { return }
        let names = [owner.image, image].map { targets[$0].image.displayName }.sorted()
        warn(
            "werf 3 can't tell the images \(names.joined(separator: " and ")) apart, and would deploy one of them for "
                + "both: give them different values of `cacheVersion`, or deploy by the build report")
    }

    package func earlySteps(_ request: EarlyRequest) async -> EarlySteps? { await inner.earlySteps(request) }

    /// An anchor needs a record, so only the stages of `inner` are asked about.
    package func isCurrent(
        _ stage: Stage, at index: StageIndex, commit: String, dependencies: [PublishedStage]
    ) async -> Bool {
        await inner.isCurrent(stage, at: index, commit: commit, dependencies: dependencies)
    }

    package func isAncestor(_ question: AncestryQuestion) async throws -> Bool { try await inner.isAncestor(question) }
}
