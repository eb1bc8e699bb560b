// What a build that starts now would find and do, by a dry run of the solver.
import BuildInputs
import CommandSupport
package import Digests
import Images
import ProjectLoading
package import Projects
package import Solver
import Stages
import StapelStages

/// One image as a dry run left it.
package struct PreviewedImage: Sendable {
    package enum State: Sendable {
        /// Names of images that must be built first.
        case waits([String])
        case found(StageID)
        case missing
    }

    package let image: ProjectImage
    /// Nil where the build has one platform.
    package let platform: String?
    /// For `LastBuildInputs.read`.
    package let memoryName: String
    package let solved: SolvedImage
    package let state: State
    package let fates: [StageResolution]
    package let titles: [String]
    package let otherVariants: Set<Int>
    /// The image that builds its `dockerfile` stage, too.
    package let sameAs: String?
    /// By stage number, the sources that the context lacks; only of stages that a build would run.
    package let missingSources: [Int: [String]]
    /// What to do when git ignores one of them.
    package let ignoredSourceHint: String?
    /// `BuildOutcome.causes`, of all images.
    fileprivate let causes: [StageIndex: String]

    /// What the mesh says has changed for a stage and for those that it depends on, the lowest first.
    package func causes(upTo last: Int) -> [(stage: String, cause: String)] {
        var needed: Set = [last]
        for number in (0...last).reversed() where needed.contains(number) {
            needed.formUnion(solved.stages[number].inputs.map(\.number))
        }
        return needed.sorted().compactMap { number in
            causes[StageIndex(image: solved.number, number: number)].map { (titles[number], $0) }
        }
    }

    /// The number of the `dockerfile` stage of an unstaged image.
    package var whole: Int? { solved.stages.firstIndex(where: \.collectsSteps) }
}

extension BuildSession {
    /// In the order of a build: dependencies before those that need them.
    ///
    /// - Parameter expandsAll: images that the repo has are lowered to their steps, too.
    package func preview(_ patterns: [String], expandsAll: Bool) async throws -> [PreviewedImage] {
        let (reading, outcome) = try await plan(patterns, expandsAll: expandsAll)
        let requests = reading.images
        if let failure = outcome.failure { throw UsageError(failure) }
        // The dry run has not opened the images that wait for another.
        for (request, solved) in zip(requests, outcome.images) where solved.stages.isEmpty {
            do {
                for mapping in request.image.stapel?.git ?? [] { _ = try await reading.sources.mappings.open(mapping) }
            } catch { throw UsageError(request.target.error("\(error)")) }
        }
        return try zip(requests, outcome.images).map { request, solved in
            let missing = request.target.needs.filter { outcome.images[$0].published == nil }
            let state: PreviewedImage.State =
                solved.published.map { .found($0.id) }
                ?? (missing.isEmpty ? .missing : .waits(missing.map { requests[$0].image.name }))
            let fates = solved.fates
            var sameAs: String?
            for case (let stage, .same(let maker)) in zip(solved.stages, fates) where stage.collectsSteps {
                sameAs = requests[maker.image].image.displayName
            }
            var missingSources: [Int: [String]] = [:]
            for (number, fate) in fates.enumerated() where fate.isBuilt {
                let sources = try reading.sources.inputs.missingSources(
                    of: solved.stages[number].work, image: solved.number)
                if !sources.isEmpty { missingSources[number] = sources }
            }
            return PreviewedImage(
                image: request.image,
                platform: request.target.showsPlatform ? request.target.platform.description : nil,
                memoryName: request.memoryName, solved: solved, state: state, fates: fates, titles: solved.titles,
                otherVariants: solved.otherVariants, sameAs: sameAs,
                missingSources: missingSources,
                ignoredSourceHint: reading.sources.inputs.ignoredSourceHint(
                    missingSources.values.joined().sorted(), image: solved.number), causes: outcome.causes)
        }
    }
}

extension StageResolution {
    /// A stage without a digest waits for a new tag, so no repo has it.
    package var isBuilt: Bool {
        switch self {
        case .run, .same, .unnamed: true
        case .base, .reused, .remembered, .config, .unneeded: false
        }
    }
}
