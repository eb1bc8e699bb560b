// The platforms of a whole mesh's nodes and clients, such that every build can end with its images.
import Images
import Stages

struct MeshPlatforms: Sendable {
    static let ofImages: [Platform] = [.amd64, .arm64]

    /// `work.emulate` of all clients.
    let allowsEmulation: Bool
    /// The key is the name of a node.
    private(set) var nodes: [String: PlatformSupport] = [:]

    init(nodes count: Int, allowsEmulation: Bool, _ random: inout SeededGenerator) {
        self.allowsEmulation = allowsEmulation
        for number in 0..<count { nodes["n\(number)"] = .drawn(&random) }
        if !allowsEmulation { nodes["n0"] = PlatformSupport(host: .arm64, emulated: [.amd64]) }
    }

    var client: PlatformSupport { PlatformSupport(host: .amd64, emulated: allowsEmulation ? [.arm64] : []) }

    /// - Parameter node: nil for a client.
    func check(_ order: ExecRequest, on node: String?, _ world: SimulatedWorld) {
        let mode = (node.map { nodes[$0] } ?? client)?.mode(for: order)
        world.require(mode != nil, "\(node ?? "a client") cannot run \(order.title)")
        world.require(allowsEmulation || mode != .emulated, "\(order.title) is emulated although that is forbidden")
    }
}
