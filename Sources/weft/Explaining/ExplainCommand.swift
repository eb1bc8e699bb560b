// `weft explain`: the value at any arrow from configuration to plan, and why a stage is rebuilt.
import ArgumentParser
import BlobStore
import BuildDriver
import CommandSupport
import ProjectLoading
import Projects
import RebuildCauses
import Reports
import Solver

struct ExplainCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "explain",
        abstract: "Show what a build would do and why, without building.",
        discussion: """
            weft explain IMAGE/STAGE is short for weft explain stage IMAGE/STAGE.

            EXAMPLES
              weft explain config                the validated images of werf.yaml
              weft explain graph backend         its stages and their dependencies
              weft explain digests --json        every digest with its inputs
              weft explain plan                  what a build would reuse, run and publish
              weft explain backend/RUN3          what changed since the last build
            """,
        subcommands: [Config.self, Graph.self, Digests.self, Plan.self, Stage.self])

    struct Config: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "config", abstract: "Show the validated werf.yaml project, without secret values.",
            discussion: """
                EXAMPLES
                  weft explain config
                  weft explain config --json | jq '.images[].dockerfile'
                """)

        @Flag(help: "Print JSON.")
        var json = false

        @OptionGroup(title: "Project") var project: ProjectFlags
        @OptionGroup(title: "Output") var log: LogFlags

        func run() async throws {
            let explanation = ConfigExplanation(try OpenedProject.open(project.options).project)
            if json { return Output.line(try JSONText.of(explanation)) }
            Output.line(explanation.lines.joined(separator: "\n"))
        }
    }

    struct Graph: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "graph", abstract: "Show each image's stages and their dependencies.",
            discussion: """
                An image that depends on an unbuilt image is shown as waiting: its stages cannot be fully \
                evaluated yet.

                EXAMPLES
                  weft explain graph
                  weft explain graph backend --repo registry.example.com/shop
                """)

        @OptionGroup var flags: ExplainFlags

        func run() async throws {
            try await flags.explain(isPlan: false) { explained in
                let images = explained.map(\.withoutDigests)
                try flags.print(images) { ExplanationText.standard.graph(images) }
            }
        }
    }

    struct Digests: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "digests", abstract: "Show each stage's digest and inputs, or the stage it is waiting for.",
            discussion: """
                Long inputs are truncated; --json prints them in full.

                EXAMPLES
                  weft explain digests backend
                  weft explain digests --json
                """)

        @OptionGroup var flags: ExplainFlags

        func run() async throws {
            try await flags.explain(isPlan: false) { images in
                try flags.print(images) { ExplanationText.standard.digests(images) }
            }
        }
    }

    struct Plan: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "plan", abstract: "Show what a build would reuse, run and publish.",
            discussion: """
                EXAMPLES
                  weft explain plan
                  weft explain plan backend --repo registry.example.com/shop
                """)

        @OptionGroup var flags: ExplainFlags

        func run() async throws {
            let opened = try OpenedProject.open(flags.project.options)
            try await flags.explain(isPlan: true, opened) { explained in
                let images = explained.map(\.withoutInputs)
                let byName = Dictionary(grouping: images) { $0.image == "~" ? "" : $0.image }
                let names = images.map { $0.image == "~" ? "" : $0.image }
                let sets = opened.project.sets(of: names).map { $0.flatMap { byName[$0] ?? [] } }
                try flags.print(sets) { ExplanationText.standard.plan(sets) }
            }
        }
    }

    struct Stage: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "stage",
            abstract: "Show why a stage is rebuilt: which of its inputs changed since the last build.",
            discussion: """
                Use stage names as they appear in the build log. An image name alone selects the whole image. Of several \
                platforms, the first that would be rebuilt is explained; --platform selects another.

                EXAMPLES
                  weft explain backend/RUN3
                  weft explain backend/dockerfile
                  weft explain backend/install       a stage of a Stapel image
                  weft explain backend --dev         include uncommitted changes
                """)

        @Argument(
            help: ArgumentHelp("IMAGE/STAGE, or IMAGE.", valueName: "stage"), completion: Completions.images)
        var stage: String

        @Flag(help: "Print JSON.")
        var json = false

        @OptionGroup(title: "Repo") var repo: RepoFlags
        @OptionGroup(title: "Project") var project: ProjectFlags
        @OptionGroup(title: "Output") var log: LogFlags

        func run() async throws {
            let opened = try OpenedProject.open(project.options)
            let name = try StageName(stage, in: opened.project)
            let mask = SecretMask(opened.project.images)
            try await withEnvironment(repo) { environment in
                let images = try await BuildSession(opened: opened, environment: environment, flags: .preview)
                    .preview([name.image.name], expandsAll: true)
                let platforms = images.filter { $0.image.name == name.image.name }
                guard let image = platforms.first(where: { $0.solved.published == nil }) ?? platforms.first else {
                    throw UsageError("no image \(name.image.displayName)")
                }
                let memory = try LastBuildInputs(
                    root: environment.store.root, project: environment.repos.memoryName(of: opened.project))
                var explanation = try name.explained(
                    image, memory: memory.read(image.memoryName), repo: environment.repos.name(of: opened.project),
                    mask: mask)
                explanation.platform = image.platform
                let lines = ExplanationText.standard.rebuild(explanation)
                Output.line(json ? try JSONText.of(explanation) : lines.joined(separator: "\n"))
                try images.requireSources(mask)
            }
        }
    }
}

extension ExplanationText {
    static let standard = ExplanationText(short: WordExcerpt.beginning, pair: WordExcerpt.pair)
}
