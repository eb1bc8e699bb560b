// What the explaining commands share: flags, the look at the project, and the two forms of answers.
import ArgumentParser
import BuildDriver
import CommandSupport
import Glibc
import ProjectLoading
import Projects
import Reports

struct ExplainFlags: ParsableArguments {
    @Argument(
        help: ArgumentHelp("Image names or patterns (default: all).", valueName: "image"),
        completion: Completions.images)
    var images: [String] = []

    @Flag(help: "Print JSON.")
    var json = false

    @OptionGroup(title: "Repo") var repo: RepoFlags
    @OptionGroup(title: "Project") var project: ProjectFlags
    @OptionGroup(title: "Output") var log: LogFlags

    /// Calls `show`, and then fails if a build would miss a source.
    func explain(
        isPlan: Bool, _ opened: OpenedProject? = nil, show: ([ExplainedImage]) throws -> Void
    ) async throws {
        let opened = try opened ?? OpenedProject.open(project.options)
        let mask = SecretMask(opened.project.images)
        try await withEnvironment(repo) { environment in
            let all = try await BuildSession(opened: opened, environment: environment, flags: .preview)
                .preview(images, expandsAll: !isPlan)
            // A plan is of everything that is needed; the rest is asked of images by name.
            let shown = try Set(opened.project.select(images).chosen)
            try show(
                all.filter { isPlan || shown.contains($0.image.name) }
                    .map { $0.explained(repo: environment.repos.name(of: opened.project), others: all).masked(mask) })
            try all.requireSources(mask)
        }
    }

    func print(_ value: some Encodable, _ lines: () -> [String]) throws {
        Output.line(json ? try JSONText.of(value) : lines().joined(separator: "\n"))
    }
}

/// Runs `body` with a build's environment, for commands that only look; warnings go to standard error.
func withEnvironment<Value>(
    _ flags: RepoFlags, isReadOnly: Bool = true, _ body: (BuildEnvironment) async throws -> Value
)
    async throws -> Value
{
    let environment = try BuildEnvironment(flags.options, isReadOnly: isReadOnly) { event in
        if case .warning(let text) = event { Failure.note("Warning: " + text) }
    }
    // Nothing is left half done by a command that builds nothing.
    environment.signals.call { exit(130) }
    do {
        let value = try await body(environment)
        await environment.close()
        return value
    } catch {
        await environment.close()
        throw error
    }
}

extension ExplainedImage {
    func masked(_ mask: SecretMask) -> ExplainedImage {
        var image = self
        image.stages = stages.map { stages in
            stages.map { stage in
                var stage = stage
                stage.text = mask.masked(stage.text)
                stage.missingSources = stage.missingSources?.map(mask.masked)
                stage.inputs = stage.inputs?.map { input in
                    ExplainedInput(label: input.label, words: input.words.map(mask.masked))
                }
                return stage
            }
        }
        return image
    }

    /// The graph alone.
    var withoutDigests: ExplainedImage {
        var image = withoutInputs
        image.digest = nil
        image.published = nil
        image.stages = image.stages.map { stages in
            stages.filter { $0.number > 0 }.map { stage in
                var stage = stage
                stage.digest = nil
                stage.waitsFor = nil
                stage.fate = nil
                stage.found = nil
                return stage
            }
        }
        return image
    }

    var withoutInputs: ExplainedImage {
        var image = self
        image.stages = stages.map { stages in
            stages.map { stage in
                var stage = stage
                stage.inputs = nil
                return stage
            }
        }
        return image
    }
}
