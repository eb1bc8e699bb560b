// `weft managed-images ls|add|rm`: the image names that a repo records for cleanup.
import ArgumentParser
import ImageCommands
import RegistryCleanup

struct ManagedImagesCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "managed-images", abstract: "List and change the images that cleanup keeps by git history.",
        discussion: """
            A build adds its images. Cleanup applies its git policies to these and to the images of werf.yaml, so remove \
            a name when no branch builds it any more. ~ stands for the nameless image.

            EXAMPLES
              weft managed-images ls --repo r.example.com/shop
              weft managed-images rm --repo r.example.com/shop legacy-api
            """,
        subcommands: [List.self, Add.self, Remove.self])

    struct Flags: ParsableArguments {
        @OptionGroup(title: "Repo") var repo: RepoFlags
        @OptionGroup(title: "Registry APIs") var vendors: VendorFlags
        @OptionGroup(title: "Project") var project: ProjectFlags
        @OptionGroup(title: "Output") var log: LogFlags

        static let environment =
            ProjectFlags.environment + RepoFlags.environment + LogFlags.environment + VendorFlags.environment

        func withImages(_ body: (ManagedImages) async throws -> Void) async throws {
            try await project.withServiceTags(repo.options, vendors.primary) { try await $0.withManagedImages(body) }
        }
    }

    struct List: AsyncParsableCommand, EnvironmentCommand {
        static let configuration = CommandConfiguration(commandName: "ls", abstract: "List the managed images.")
        static let environment = Flags.environment

        @OptionGroup var flags: Flags

        func run() async throws {
            try await flags.withImages { images in
                for name in images.names { Output.line(name.isEmpty ? "~" : name) }
            }
        }
    }

    struct Add: AsyncParsableCommand, EnvironmentCommand {
        static let configuration = CommandConfiguration(commandName: "add", abstract: "Add a managed image.")
        static let environment = Flags.environment

        @Argument(help: "Name of the image.") var image: String
        @OptionGroup var flags: Flags

        func run() async throws { try await flags.withImages { try await $0.add(image == "~" ? "" : image) } }
    }

    struct Remove: AsyncParsableCommand, EnvironmentCommand {
        static let configuration = CommandConfiguration(
            commandName: "rm", abstract: "Remove managed images.")
        static let environment = Flags.environment

        @Argument(help: "Names of the images.") var images: [String]
        @OptionGroup var flags: Flags

        func run() async throws {
            try await flags.withImages { managed in
                var seen: Set<String> = []
                for image in images where seen.insert(image).inserted {
                    try await managed.remove(image == "~" ? "" : image)
                }
            }
        }
    }
}
