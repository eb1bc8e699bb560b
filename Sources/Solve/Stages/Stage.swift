// A vertex of the build graph: one layer, or one change of an image's configuration.
package import Digests

/// The place of a stage in its build's graph: the image that brought it, and its place among that image's stages,
/// parents first.
package struct StageIndex: Hashable, Comparable, Sendable, CustomStringConvertible {
    package let image: Int
    package let number: Int

    package init(image: Int, number: Int) {
        self.image = image
        self.number = number
    }

    package var description: String { "#\(image).\(number)" }

    package static func < (left: StageIndex, right: StageIndex) -> Bool {
        (left.image, left.number) < (right.image, right.number)
    }
}

/// What people see of a stage.
package struct StageTitle: Hashable, Sendable, CustomStringConvertible {
    /// The image in whose log the stage appears, as werf names it: `backend`, `frontend/stage/application`,
    /// and in a build of several platforms `backend [linux/arm64]`.
    package var image: String
    /// `dockerfile`, or the instruction with its number: `RUN1`, `COPY2`, and `RUN1.2` from `DistinctTitles`.
    package internal(set) var name: String
    /// The instruction's text, for people.
    package let text: String
    /// `Dockerfile:12`; empty when the stage stands for no single line.
    package let place: String
    /// In a Docker build, the Dockerfile's stage and the step's number in it: `build 2/4`. Otherwise empty. It is not on the
    /// wire and does not count for equality, so a log takes it from the coordinator's first event of the step.
    package var position: String

    package init(image: String, name: String, text: String, place: String, position: String = "") {
        self.position = position
        self.image = image
        self.name = name
        self.text = text
        self.place = place
    }

    /// The name without its numbers, as reports have it: `RUN`, `dockerfile`.
    package var keyword: String {
        var bytes = name.utf8[...]
        while let last = bytes.last, "0123456789.".utf8.contains(last) { bytes.removeLast() }
        return String(decoding: bytes, as: UTF8.self)
    }

    /// `IMAGE/STAGE`, the tag in front of a log line.
    package var description: String { (image.isEmpty ? "~" : image) + "/" + name }

    /// `[linux/arm64 build 2/4]` in a Docker build, and otherwise the description.
    package var displayName: String {
        guard !position.isEmpty else { return description }
        let platform = image.firstRange(of: " [").map { image[$0.upperBound...].dropLast() + " " } ?? ""
        return "[\(platform)\(position)]"
    }

    package static func == (left: StageTitle, right: StageTitle) -> Bool {
        (left.image, left.name, left.place, left.text) == (right.image, right.name, right.place, right.text)
    }

    package func hash(into hasher: inout Swift.Hasher) {
        hasher.combine(image)
        hasher.combine(name)
        hasher.combine(place)
    }
}

/// Whether a stage gets a name in the repo.
package enum Publicity: Hashable, Sendable {
    /// Published under its digest, as werf does, unless its target is only returned (`BuildTarget.isPublished`).
    case published
    /// A step of an unstaged Dockerfile image: cached on this node, never tagged in a repo.
    case step
    /// An image from a registry, taken as it is.
    case base
}

package struct Stage: Sendable {
    package var title: StageTitle
    package let publicity: Publicity
    /// What it is built on; nil for scratch.
    package let parent: StageIndex?
    /// Stages beside the parent whose content it reads.
    package let sources: [StageIndex]
    package let work: StageWork
    /// What it does to the image's configuration, in order.
    package let changes: [ConfigChange]
    /// `created_by` of its line in the image's history; nil when it leaves none.
    package let history: String?
    package let rule: DigestRule
    /// What its step keys cover beside its work.
    package let origins: StepOrigins?
    /// Of a published stage, beside its record.
    package var labels: [String: StageLabel] = [:]
    /// Of a published stage: which of the repo's stages with its digest may stand for it.
    package var selection = Selection()
    package var form = StageForm()
    /// It is built again whatever repos and step caches hold.
    package var ignoresCache = false
    /// Set for a writer that runs again because its snapshot of a cache mount is missing. Only a result with at least this
    /// `StepRecord.refreshedAt` is a cache hit, so jobs that miss the same snapshot share one run.
    package var rerunAt: Int64?
    /// A cached result counts only if the layers that it read are known to be those of its sources. Otherwise the keys of
    /// the sources are enough, and a source that is built again may get other files.
    package var needsExactSources = false
    /// A published stage that can only be looked up. On a cache miss its frontend is asked for what builds it.
    package var isDeferred = false
    /// Of a deferred stage, the cache mounts of the work that built it.
    package var deferredMounts: [RunMount] = []
    /// Of a deferred stage without a parent, the image ID of its base if that is another image of the project.
    package var deferredBase: BlobDigest?
    /// A frontend sets this where the stage may be deferred. Otherwise the origin follows from its work.
    package var layerOrigin: LayerOrigin?
    /// Only in a dry run.
    package var changedFiles: [ChangedFiles] = []

    package init(
        title: StageTitle, publicity: Publicity, parent: StageIndex?, sources: [StageIndex] = [], work: StageWork,
        changes: [ConfigChange] = [], history: String? = nil, rule: DigestRule, origins: StepOrigins? = nil
    ) {
        self.title = title
        self.publicity = publicity
        self.parent = parent
        self.sources = sources
        self.work = work
        self.changes = changes
        self.history = history
        self.rule = rule
        self.origins = origins
    }

    /// Everything whose content it needs.
    package var inputs: [StageIndex] { (parent.map { [$0] } ?? []) + sources }
}
