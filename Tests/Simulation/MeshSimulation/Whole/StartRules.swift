// Watches which steps begin where: none is begun that another build makes, or made, as far as all who decide it agree.
import Claims
import Digests
import Gossip
import MeshProtocol
import NodeState
import Solver
import Stages
import Synchronization

final class StartRules: Sendable {
    struct Running: Sendable {
        let number: Int
        let key: ClaimKey
        let build: String
        let life: NodeLife
    }

    private struct State {
        var running: [Running] = []
        /// Where a step was made, and since when that is known.
        var made: [ClaimKey: [(node: String, at: Duration)]] = [:]
        var last = 0
    }

    /// Homes, holders and those who ask have agreed for so long: claims have been told anew, and views are settled.
    private static let agreementTime = Duration.seconds(12)

    private let world: SimulatedWorld
    private let state = Mutex(State())

    init(_ world: SimulatedWorld) { self.world = world }

    var runningCount: Int { state.withLock { $0.running.count { $0.life.isUp } } }

    /// Nil for what no other build could use.
    func begin(_ order: ShippedRequest, at life: NodeLife) -> Running? {
        guard life.isUp, let want = order.want else { return nil }
        let (running, made) = state.withLock { state in
            state.last += 1
            let running = Running(number: state.last, key: want.key, build: want.build, life: life)
            defer { state.running.append(running) }
            return ((running, state.running.filter { $0.key == want.key }), state.made[want.key] ?? [])
        }
        let title = "\(order.order.title)"
        for other in running.1 where other.build != want.build && other.life.isUp {
            world.require(
                !agree(on: want.key, life.node, other.life.node, since: world.clock.now.elapsed),
                "\(title) begins at \(life.node.name) while \(other.life.node.name) makes it for another build")
        }
        for maker in made {
            guard let node = life.node.mesh.node(maker.node),
                let step = node.disk.remembered([want.key.digest])[want.key.digest], order.order.accepts(step),
                step.layer.map({ node.disk.read($0.diffID) == true }) ?? true
            else { continue }
            world.require(
                !agree(on: want.key, life.node, node, since: maker.at),
                "\(title) begins at \(life.node.name), and \(node.name) has it")
        }
        return running.0
    }

    func end(_ running: Running?, isMade: Bool) {
        guard let running else { return }
        state.withLock { state in
            state.running.removeAll { $0.number == running.number }
            guard isMade else { return }
            state.made[running.key, default: []].append((running.life.node.name.text, world.clock.now.elapsed))
        }
    }

    /// Whether the two and the step's home live and have known the same home since long before `time`.
    private func agree(on key: ClaimKey, _ one: HostedNode, _ other: HostedNode, since time: Duration) -> Bool {
        guard let home = one.life?.view.homes.homes.home(of: key.homeBytes), let keeper = one.mesh.node(home.text)
        else {
            return false
        }
        return [one, other, keeper].allSatisfy { node in
            guard let life = node.life, life.isUp else { return false }
            return life.view.homes.homes.home(of: key.homeBytes) == home
                && time - node.quietSince >= Self.agreementTime
        }
    }
}
