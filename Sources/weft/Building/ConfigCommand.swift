// `weft config`: the configuration as it is read.
import ArgumentParser
import ProjectLoading
import Projects

struct ConfigCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "config", abstract: "Show the configuration.",
        discussion: """
            EXAMPLES
              weft config render     werf.yaml with templates rendered
              weft config list       image names
              weft config graph      dependencies between images
            """,
        subcommands: [Render.self, List.self, Graph.self])

    struct Render: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "render", abstract: "Render werf.yaml, validate it and print it.",
            discussion: """
                EXAMPLES
                  weft config render
                  weft config render --env production --dev
                  weft config render backend 'worker-*'
                """)

        @Argument(
            help: ArgumentHelp(
                "Names or patterns of the images to print (default: the whole file).", valueName: "image"),
            completion: Completions.images)
        var images: [String] = []

        @OptionGroup(title: "Project") var project: ProjectFlags
        @OptionGroup(title: "Output") var log: LogFlags

        func run() async throws {
            do {
                let options = project.options
                let opened = try options.keepingRendered { try OpenedProject.open(options) }
                Output.print(try opened.project.rendered(selecting: images))
            } catch let error as ConfigError {
                if let text = error.renderedText { Output.print(text) }
                throw error
            }
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list", abstract: "Print the image names, one per line.",
            discussion: """
                EXAMPLES
                  weft config list --final-images-only
                """)

        @Flag(inversion: .prefixedNo, help: "List only final images (the default in a project for werf 3).")
        var finalImagesOnly: Bool?

        @OptionGroup(title: "Project") var project: ProjectFlags
        @OptionGroup(title: "Output") var log: LogFlags

        func run() async throws {
            let opened = try project.options.keepingRendered { try OpenedProject.open(project.options) }
            let isFinalOnly = finalImagesOnly ?? opened.project.werfVersion.selectsFinalImagesOnly
            for image in opened.project.images where image.final || !isFinalOnly { Output.line(image.displayName) }
        }
    }

    struct Graph: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "graph", abstract: "Print the image dependency graph as YAML or JSON.",
            discussion: """
                EXAMPLES
                  weft config graph
                  weft config graph --json
                  weft config graph --werf-format backend
                """)

        @Argument(
            help: ArgumentHelp("Names or patterns of the images to print (default: all).", valueName: "image"),
            completion: Completions.images)
        var images: [String] = []

        @Flag(help: "Print only final images.")
        var finalImagesOnly = false

        @Flag(help: "Print `dependsOn` as werf does: a mapping with the key `dependencies`.")
        var werfFormat = false

        @Flag(help: "Print JSON.")
        var json = false

        @OptionGroup(title: "Project") var project: ProjectFlags
        @OptionGroup(title: "Output") var log: LogFlags

        func run() async throws {
            let opened = try project.options.keepingRendered { try OpenedProject.open(project.options) }
            let selection = try opened.project.select(images, finalOnly: finalImagesOnly)
            let graph = ImageGraph(opened.project, selection: selection)
            if json { return Output.line(try werfFormat ? JSONText.of(graph.werfNodes) : JSONText.of(graph.nodes)) }
            for line in werfFormat ? graph.werfYAML : graph.yaml { Output.line(line) }
        }
    }
}
