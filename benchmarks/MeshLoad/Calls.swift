// The cheapest call of a node over one open link, again and again.
import ArgumentParser
import LoadMeasuring
import MeshProtocol
import PeerConnections

struct Calls: AsyncParsableCommand {
    static let configuration = CommandConfiguration(abstract: "Ask a node for its card.")

    @Option(help: "Config of a client; the first node that it names is asked.")
    var mesh: String
    @Option(help: "How many are under way at a time.")
    var inFlight = 1
    @Option var seconds = 5

    func run() async throws {
        let node = try AskedNode(config: mesh)
        let load = MeasuredLoad(inFlight: inFlight, seconds: seconds)
        try await withThrowingDiscardingTaskGroup { group in
            group.addTask { await node.links.run() }
            let desk = try await node.links.node(at: node.address).desk
            let report = try await load.report { _ in
                _ = try await desk.card()
            }
            print(report)
            group.cancelAll()
        }
    }
}
