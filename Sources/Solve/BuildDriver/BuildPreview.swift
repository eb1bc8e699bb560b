// What a build that starts now would find and do, by a dry run of the solver.
import CommandSupport
package import Digests
package import Projects
package import Solver
import Stages

/// One image as a dry run left it.
package struct PreviewedImage: Sendable {
    package enum State: Sendable {
        /// Names of images that must be built first.
        case waits([String])
        case found(StageID)
        case missing
    }

    package let image: DockerfileImage
    package let solved: SolvedImage
    package let state: State
    package let fates: [StageFate]
    package let titles: [String]
    /// The image that builds its `dockerfile` stage, too.
    package let sameAs: String?

    /// The number of the `dockerfile` stage of an unstaged image.
    package var whole: Int? { solved.stages.firstIndex(where: \.collectsSteps) }
}

extension BuildSession {
    /// In the order of a build: dependencies before those that need them.
    ///
    /// - Parameter expandsAll: images that the repo has are lowered to their steps, too.
    package func preview(_ patterns: [String], expandsAll: Bool) async throws -> [PreviewedImage] {
        let (requests, outcome) = try await plan(patterns, expandsAll: expandsAll)
        if let failure = outcome.failure { throw UsageError(failure) }
        return zip(requests, outcome.images).map { request, solved in
            let missing = request.target.needs.filter { outcome.images[$0].published == nil }
            let state: PreviewedImage.State =
                solved.published.map { .found($0.id) }
                ?? (missing.isEmpty ? .missing : .waits(missing.map { requests[$0].image.name }))
            let fates = solved.fates
            var sameAs: String?
            for case (let stage, .same(let maker)) in zip(solved.stages, fates) where stage.collectsSteps {
                sameAs = requests[maker.image].image.displayName
            }
            return PreviewedImage(
                image: request.image, solved: solved, state: state, fates: fates, titles: solved.titles, sameAs: sameAs)
        }
    }
}
