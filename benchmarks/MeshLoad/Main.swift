// Load for one node of a mesh: calls over an open link, and the fetch of a blob.
import ArgumentParser

@main
struct Main: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "MeshLoad", abstract: "Load for one node of a mesh; prints one object of JSON.",
        subcommands: [Calls.self, Fetch.self])
}
