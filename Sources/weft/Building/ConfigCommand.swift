// `weft config`: the configuration as it is read.
import ArgumentParser
import BuildDriver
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
                """)

        @OptionGroup(title: "Project") var project: ProjectFlags
        @OptionGroup(title: "Output") var log: LogFlags

        func run() async throws {
            do {
                let opened = try project.options.keepingRendered { try OpenedProject.open(project.options) }
                Output.print(opened.project.rendered)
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

        @Flag(help: "List only final images.")
        var finalImagesOnly = false

        @OptionGroup(title: "Project") var project: ProjectFlags
        @OptionGroup(title: "Output") var log: LogFlags

        func run() async throws {
            let opened = try project.options.keepingRendered { try OpenedProject.open(project.options) }
            for image in opened.project.images where image.final || !finalImagesOnly { Output.line(image.displayName) }
        }
    }

    struct Graph: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "graph", abstract: "Print the image dependency graph as YAML or JSON.",
            discussion: """
                EXAMPLES
                  weft config graph
                  weft config graph --json
                """)

        @Flag(help: "Print JSON.")
        var json = false

        @OptionGroup(title: "Project") var project: ProjectFlags
        @OptionGroup(title: "Output") var log: LogFlags

        func run() async throws {
            let opened = try project.options.keepingRendered { try OpenedProject.open(project.options) }
            let nodes = opened.project.images.map { image in
                GraphNode(image: image.name, dependsOn: Set(image.dependencies.map(\.image)).sorted())
            }
            if json { return Output.line(try JSONText.of(nodes)) }
            for node in nodes {
                Output.line("- image: " + node.image)
                guard !node.dependsOn.isEmpty else { continue }
                Output.line("  dependsOn:")
                for name in node.dependsOn { Output.line("  - " + name) }
            }
        }
    }

    struct GraphNode: Encodable {
        let image: String
        let dependsOn: [String]
    }
}
