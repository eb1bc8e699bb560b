// What a coordinator is asked to build, and how.
package import Digests
package import Images
package import Reports
package import Stages

package struct BuildRequest: Sendable {
    /// Docker's rule: the steps that ignore the cache start with empty cache mounts.
    package struct MountReset: Sendable {
        /// The generation that those mounts begin, unless they are past it. Builds with the same one empty a mount only once.
        let commonGeneration: Int64?

        package init(commonGeneration: Int64?) { self.commonGeneration = commonGeneration }
    }

    package enum Mode: Hashable, Sendable {
        case build
        /// Everything must be there already; what is not is reported, and nothing is built.
        case check
        /// A dry run: it decides as a build does, and runs, publishes, copies and rejects nothing.
        ///
        /// - Parameter expandsAll: deferred stages are expanded on a cache hit, too.
        case plan(expandsAll: Bool)

        package var isPlan: Bool { if case .plan = self { true } else { false } }
    }

    /// Dependencies before those that need them.
    package let targets: [BuildTarget]
    package let mode: Mode
    /// Images and stages at once on one node; nil: as many as there are slots.
    package let tasksLimit: Int?
    /// After a failure go on with everything that does not depend on it.
    package let keepsGoing: Bool
    /// Published stages run before those below them are in the repo. Only where nodes keep what they built: elsewhere a
    /// failure, which ends all publications, would cost the stages below it, too.
    package let runsAhead: Bool
    /// In the mode `check`, a missing index or anchor is written, as it needs no step.
    package var isPromotion = false
    package var workerWait: WorkerWait?
    /// How long stages took in earlier builds: an encoded `DurationBook`; empty when none is known.
    package let durations: [UInt8]
    /// The books of nodes, for the stages that `durations` lacks.
    package var meshDurations = MeshBooks()
    /// How often the build starts over after it met a broken stage or lost layers (Publishing.md#broken-stages).
    package let retries: Int
    package let repo: String
    /// Unix milliseconds of the host when the build began; tags far ahead of it are ignored.
    package let beganAt: Int64
    /// Tells this build from all others that may use a cache mount.
    package var id: BlobDigest
    /// It is the same for the builds of one bake.
    package var bakeID: String?
    package var mountReset: MountReset?
    /// For steps that fail.
    package var introspection: Introspection?

    var onlyChecks: Bool { mode == .check && !isPromotion }

    /// Whether a miss of the stage fails the build. An anchor needs no step, so a promotion writes it.
    func mustFind(_ stage: Stage) -> Bool { stage.rule.isAnchor ? onlyChecks : mode == .check }

    var returnsImages: Bool { targets.first?.isPublished == false }

    /// What messages call a unit of work. For Docker's users a stage is what begins with FROM.
    var unitName: String { returnsImages ? "step" : "stage" }

    func failure(of title: StageTitle, _ message: String) -> String { "\(unitName) \(title.displayName): \(message)" }

    /// As in werf.
    package static let retriesMax = 3

    package init(
        targets: [BuildTarget], mode: Mode, tasksLimit: Int? = nil, keepsGoing: Bool = false, runsAhead: Bool = true,
        durations: [UInt8] = [], retries: Int = 0, repo: String, beganAt: Int64
    ) {
        self.targets = targets
        self.mode = mode
        self.tasksLimit = tasksLimit
        self.keepsGoing = keepsGoing
        self.runsAhead = runsAhead
        self.durations = durations
        self.retries = retries
        self.repo = repo
        self.beganAt = beganAt
        id = BlobDigest(of: Array("\(beganAt) \(repo)".utf8))
    }
}

/// An image to build for one platform, whatever it is made from. Targets with the same name share an index.
package struct BuildTarget: Sendable {
    /// Empty for a project's nameless image.
    package let name: String
    package let platform: Platform
    /// Places in `BuildRequest.targets`.
    package let needs: [Int]
    package let isFinal: Bool
    /// Only passed on to the build report.
    package let configType: ImageRecord.ConfigType
    /// Its frontend may have an answer to `Frontend.earlySteps`; otherwise it is not asked.
    package let hasEarlySteps: Bool
    /// As `ImagePlatforms.isExplicit`: the image's config has the platform whatever the base's says, as in BuildKit.
    package var isPlatformExplicit = false
    /// The build has more than one platform: logs name this one after the image.
    package var showsPlatform = false
    /// False: its last stage goes to no repo, and the build returns a `FinishedImage`. No other target can need it, and it
    /// is the same for all targets of a request.
    package var isPublished = true

    package init(
        name: String, platform: Platform, needs: [Int], isFinal: Bool, configType: ImageRecord.ConfigType,
        hasEarlySteps: Bool
    ) {
        self.name = name
        self.platform = platform
        self.needs = needs
        self.isFinal = isFinal
        self.configType = configType
        self.hasEarlySteps = hasEarlySteps
    }

    /// Unique in a build: `backend`, or `backend [linux/arm64]`. Titles and events carry it, records carry `name`.
    package var label: String { label(of: name) }

    /// The same for an image inside this one.
    package func label(of name: String) -> String {
        showsPlatform ? ImageRecord.label(name, platform: platform.description) : name
    }

    /// The inverse of `label(of:)`; a name without the platform stays as it is.
    func name(of label: String) -> String {
        let suffix = ImageRecord.label("~", platform: platform.description).dropFirst()
        guard showsPlatform, label.hasSuffix(suffix) else { return label }
        let name = label.dropLast(suffix.count)
        return name == "~" ? "" : String(name)
    }

    package var displayName: String { label.isEmpty ? "~" : label }

    /// An error of this image. The one image of a Docker build has no name that its user gave it.
    package func error(_ message: String) -> String {
        isPublished ? "image \(displayName): \(message)" : showsPlatform ? "\(platform): \(message)" : message
    }

    /// For the middle of a sentence.
    package var subject: String {
        isPublished ? "image \(displayName)" : showsPlatform ? "the image for \(platform)" : "the image"
    }
}
