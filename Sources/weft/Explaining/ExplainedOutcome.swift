// What a build would do with a stage, as `weft explain` prints it in JSON and as text.
import Reports

enum ExplainedOutcome {
    case waits(String)
    case inRepo(String)
    case imageInRepo(String)
    case imageMissing
    case sameImage(String)
    case sameStage(String)
    case base
    case cached
    case notInRepo
    case otherVariant
    case otherCommits([String])
    case notCached
    case configOnly
    case unneeded

    /// Scripts match on these values: they keep their spelling. "This host" includes the nodes of its mesh.
    var json: String {
        switch self {
        case .waits(let what): "its name waits for \(what)"
        case .inRepo(let reference): "reused: the repo has it as \(reference)"
        case .imageInRepo(let reference): "not looked at: the repo has the whole image as \(reference)"
        case .imageMissing: "built: the repo has nothing under its digest"
        case .sameImage(let name): "built as the image \(name), which has the same digest"
        case .sameStage(let index): "reused: stage \(index) of this build has the same digest"
        case .base: "an image of a registry"
        case .cached: "reused: this host remembers its layer"
        case .notInRepo: "rebuilt: the repo has nothing under its digest"
        case .otherVariant: "rebuilt: the repo has its digest, but inputs outside werf's digest differ"
        case .otherCommits: "rebuilt: the repo has its digest, but not from an ancestor commit"
        case .notCached: "rebuilt: this host remembers no layer under its digest"
        case .configOnly: "made anew: it changes the configuration only, nothing runs"
        case .unneeded: "not needed: what would need it is at hand"
        }
    }

    var text: String {
        switch self {
        case .waits(let what): "digest not known yet: it depends on \(what)"
        case .inRepo(let reference): "reused: cache hit in the repo, \(reference)"
        case .imageInRepo(let reference): "skipped: cache hit for the whole image in the repo, \(reference)"
        case .imageMissing: "built: cache miss, its digest is not in the repo"
        case .sameImage, .sameStage, .otherVariant: json
        case .otherCommits(let commits): "rebuilt: " + ExplanationText.noAncestor(commits)
        case .base: "base image from a registry"
        case .cached: "reused: cache hit, its layer is cached on this host or on a mesh node"
        case .notInRepo: "rebuilt: cache miss, its digest is not in the repo"
        case .notCached: "rebuilt: cache miss, no layer with its digest is cached on this host or on a mesh node"
        case .configOnly: "config only: it changes the image config, nothing runs"
        case .unneeded: "not needed: the stages that depend on it are cached"
        }
    }
}
