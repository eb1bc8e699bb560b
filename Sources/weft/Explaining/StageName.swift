// `IMAGE/STAGE` as users write it: names of images have slashes, too.
import BuildDriver
import CommandSupport
import Projects
import RebuildCauses
import Reports
import Solver
import Stages
import Templates

struct StageName {
    let image: ProjectImage
    /// Nil: the whole image.
    let stage: String?

    init(_ text: String, in project: Project) throws {
        let images = project.images.filter { text == $0.displayName || text.hasPrefix($0.displayName + "/") }
        // Of `app` and `app/stage`, the longer name is meant.
        if let image = images.max(by: { $0.displayName.count < $1.displayName.count }) {
            self.image = image
            stage = text == image.displayName ? nil : text
            return
        }
        let known = project.images.map(\.displayName) + ["config", "graph", "digests", "plan"]
        let first = String(text.prefix { $0 != "/" })
        let near = nearestName(to: text, among: known) ?? nearestName(to: first, among: known)
        throw UsageError("there is no image \"\(text)\"" + (near.map { "; did you mean \"\($0)\"?" } ?? ""))
    }

    func explained(
        _ image: PreviewedImage, memory: ImageInputs?, repo: String, mask: SecretMask
    ) throws -> ExplainedRebuild {
        if case .waits(let names) = image.state {
            var result = ExplainedRebuild(
                stage: stage ?? image.image.displayName, text: "", place: image.image.location.description,
                outcome: "has no name yet: it contains that of \(names.joined(separator: ", ")), not built; "
                    + "weft explain \(names[0]) says why",
                comparison: .unnamed)
            result.outcomeText =
                "digest not known yet: it depends on \(names.joined(separator: ", ")), not built yet; "
                + "see `weft explain \(names[0])`"
            return result
        }
        let explanation = RebuildExplanation(image: image, memory: memory, repo: repo, mask: mask)
        // The image is its last published stage, which may be one above the `dockerfile` stage.
        let title = stage ?? image.titles[image.titles.count - 1]
        if let found = explanation.stage(title) { return found }
        let stages = zip(image.solved.stages, image.titles).filter { $0.0.publicity != .base }
        let known = (stages.filter(\.0.collectsSteps) + stages.filter { !$0.0.collectsSteps }).map(\.1)
        let near = nearestName(to: title, among: known).map { "; did you mean \($0)?" } ?? "."
        throw UsageError("there is no stage \(title)\(near) Available stages: \(known.joined(separator: ", "))")
    }
}
