// The platforms of one simulated build's hosts, and the rules that each order is checked against.
import Digests
import Images
import Reports
import Scheduling
import Solver
import Stages
import Synchronization

final class PlatformRules: Sendable {
    /// What earlier builds measured of an image's stages.
    private enum Learned: CaseIterable {
        case nothing, nativeOnly, emulatedOnly, fastEmulation
        /// Slower than any wait in a scenario.
        case slowEmulation

        var nanoseconds: (native: Int64?, emulated: Int64?) {
            switch self {
            case .nothing: (nil, nil)
            case .nativeOnly: (300_000_000, nil)
            case .emulatedOnly: (nil, 400_000_000)
            case .fastEmulation: (300_000_000, 400_000_000)
            case .slowEmulation: (300_000_000, 100_000_000_000_000)
            }
        }
    }

    private let world: SimulatedWorld
    private let project: DrawnProject
    /// By node number; the client is the first.
    private let hosts: [PlatformSupport]
    /// By image.
    private let learned: [Learned]
    /// Nodes that have died or drained: the coordinator may know it, or not yet.
    private let disturbed = Mutex<Set<Scheduler.NodeID>>([])

    init(_ world: SimulatedWorld, _ project: DrawnProject, nodes: Int, _ random: inout SeededGenerator) {
        self.world = world
        self.project = project
        let client = PlatformSupport(host: .amd64, emulated: random.chance(60) ? [.arm64, .armV7] : [])
        hosts = [client] + (0..<nodes).map { _ in .drawn(&random) }
        let drawn = project.images.map { _ in random.pick(Learned.allCases + [.fastEmulation]) }
        // Only one platform is slow: behind a slow emulation on its native node, a stage of a second one is rightly emulated.
        let slowPlatform = drawn.firstIndex(of: .slowEmulation).map { project.images[$0].platform }
        learned = zip(drawn, project.images).map { kind, image in
            kind == .slowEmulation && image.platform != slowPlatform ? .nativeOnly : kind
        }
    }

    var durations: [UInt8] {
        var book = DurationBook()
        for (number, image) in project.images.enumerated() {
            let (native, emulated) = learned[number].nanoseconds
            for stage in image.lowered(image: number, arguments: [:]).stages {
                let key = "run \(stage.title)" + (image.platform == .amd64 ? "" : " for \(image.platform)")
                if let native { book.record(key, duration: native) }
                if let emulated { book.record("emulated " + key, duration: emulated) }
            }
        }
        return book.encode()
    }

    func disturb(_ node: Scheduler.NodeID) { disturbed.withLock { _ = $0.insert(node) } }

    func announcing(_ node: NodeArrival) -> NodeArrival {
        NodeArrival(
            id: node.id, name: node.name, capacity: node.capacity,
            worker: CheckedWorker(worker: node.worker) { self.check($0, on: node.id) },
            platforms: hosts[Int(node.id.raw)])
    }

    private func check(_ order: ExecRequest, on node: Scheduler.NodeID) {
        let mode = hosts[Int(node.raw)].mode(for: order)
        world.require(mode != nil, "node \(node.raw) cannot run \(order.title)")
        guard mode == .emulated else { return }
        let native = remaining(without: disturbed.withLock { $0 }).contains { $0.mode(for: order) == .native }
        world.say("node \(node.raw) emulates \(order.title)" + (native ? " beside a native node" : ""))
        world.require(
            !native || learned[order.stage.image] == .fastEmulation,
            "\(order.title) is emulated beside a native node, and no durations justify it")
    }

    /// Whether the failure names a platform that only nodes in `gone` run, and the package.
    func justifies(_ failure: String, gone: Set<Scheduler.NodeID>) -> Bool {
        project.images.contains { image in
            failure.contains("runs programs for \(image.platform),") && failure.contains("qemu-user-static")
                && remaining(without: gone).allSatisfy { $0.mode(for: image.platform, runsProgram: true) == nil }
        }
    }

    private func remaining(without nodes: Set<Scheduler.NodeID>) -> [PlatformSupport] {
        hosts.indices.filter { !nodes.contains(Scheduler.NodeID(UInt32($0))) }.map { hosts[$0] }
    }
}

private struct CheckedWorker: WorkerLink {
    let worker: any WorkerLink
    let check: @Sendable (ExecRequest) -> Void

    func remembered(_ steps: [StageDigest]) async throws -> [StageDigest: StepRecord] {
        try await worker.remembered(steps)
    }

    func caches(_ query: CacheMountQuery) async throws -> CacheMountReport { try await worker.caches(query) }

    func perform(
        _ shard: [ExecRequest], report: @escaping @Sendable (BuildEvent) -> Void,
        progress: @escaping @Sendable (StageProgress) -> Void
    ) async throws {
        shard.forEach(check)
        try await worker.perform(shard, report: report, progress: progress)
    }
}
