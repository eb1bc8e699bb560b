// The `--introspect-…` flags, and the shells that they open once the solver is done.
import CommandSupport
import Fetching
import Images
import Projects
import Reports
import Sandbox
import Solver
import Stages
import Tasks

package struct IntrospectionOptions: Sendable {
    let onError: Introspection?
    private let stages: [String]

    /// As in werf, `beforeError` wins.
    package init(afterError: Bool = false, beforeError: Bool = false, stages: [String] = []) {
        onError = beforeError ? .beforeError : afterError ? .afterError : nil
        self.stages = stages
    }

    var isWanted: Bool { onError != nil || !stages.isEmpty }

    /// Names of stages are known only after the build.
    func check(_ images: [ProjectImage]) throws {
        for text in stages {
            guard let name = StagePattern(text).image else { continue }
            let isKnown = images.map(\.displayName).contains {
                name == $0 || name.hasPrefix($0 + "/stage/") || name.hasPrefix($0 + " [")
            }
            guard isKnown else { throw UsageError("--introspect-stage=\(text): this build has no image \"\(name)\"") }
        }
    }

    func conclude(
        _ outcome: inout BuildOutcome, _ coordinator: Coordinator, _ terminal: UserTerminal, _ fetcher: LayerFetcher,
        _ environment: BuildEnvironment
    ) async {
        guard !environment.signals.isStopped else { return }
        if onError != nil, outcome.failure != nil, !terminal.hadErrorShell {
            environment.report(
                .warning(
                    "no shell was opened: that takes a failed command, and a host of this version that allows shells"))
        }
        for text in stages where !environment.signals.isStopped {
            let stopper = JobStopper()
            environment.signals.call { stopper.stop() }
            let result = await stopper.run { [outcome] in
                try await Self.openShells(text, outcome.images, coordinator, fetcher)
            }
            guard case .failure(let error) = result else { continue }
            let problem = stopper.isStopped ? "stopped by the user" : "--introspect-stage=\(text): \(error)"
            if outcome.failure == nil { outcome.failure = problem } else { environment.report(.warning(problem)) }
        }
    }

    private static func openShells(
        _ text: String, _ images: [SolvedImage], _ coordinator: Coordinator, _ fetcher: LayerFetcher
    ) async throws {
        let all = images.flatMap { image in
            image.stages.enumerated().map { (name: "\($1.title)", index: StageIndex(image: image.number, number: $0)) }
        }
        let found = all.filter { StagePattern(text).matches($0.name) }
        guard !found.isEmpty else {
            let names = Set(all.compactMap { $0.name.split(separator: "/").last }).sorted().joined(separator: ", ")
            throw UsageError(
                "no such stage; this build has \(names). For a step of a cached unstaged image, add --no-cache")
        }
        for (name, index) in found {
            guard let shell = await coordinator.shell(in: index) else { throw UsageError("\(name) was not built") }
            let root = try await fetcher.image(of: shell.content)?.config ?? ImageConfig(platform: HostPlatforms.host)
            try await shell.open(root.applying(shell.content.changes, created: nil))
        }
    }
}
