// What can befall a mesh, as a line of a story.
import Digests
import Synchronization

package struct Happening: Sendable, CustomStringConvertible {
    package enum What: Hashable, Sendable {
        /// The process of a node is killed; a new one starts after so many seconds.
        case kill(node: Int, seconds: Double)
        /// The same with its host: nobody is told, and what was written last may be lost.
        case powerLoss(node: Int, seconds: Double)
        /// Whatever the first sends to the second comes so much later; either may be a client.
        case stall(from: String, to: String, seconds: Double)
        case cut(String, String)
        case clockJump(node: Int, seconds: Double)
        /// The disk takes so many layers more, for so long.
        case fullDisk(node: Int, layers: Int, seconds: Double)
        case rot(node: Int)
        /// Every step fails on the host, for so long.
        case broken(node: Int, seconds: Double)
    }

    package enum Moment: Hashable, Sendable {
        /// Since the nodes know each other.
        case seconds(Double)
        /// When so many lines of the story were told.
        case line(Int)
    }

    package let moment: Moment
    package let what: What

    package init(at seconds: Double, _ what: What) {
        moment = .seconds(seconds)
        self.what = what
    }
    package init(atLine line: Int, _ what: What) {
        moment = .line(line)
        self.what = what
    }

    package var description: String {
        let words =
            switch what {
            case .kill(let node, let seconds): "n\(node) is killed, and starts again after \(seconds) s"
            case .powerLoss(let node, let seconds): "n\(node) loses its power for \(seconds) s"
            case .stall(let from, let to, let seconds): "\(to) hears nothing of \(from) for \(seconds) s"
            case .cut(let one, let other): "the links between \(one) and \(other) break"
            case .clockJump(let node, let seconds): "the clock of n\(node) jumps by \(seconds) s"
            case .fullDisk(let node, let layers, let seconds):
                "the disk of n\(node) has room for \(layers) layers only, for \(seconds) s"
            case .rot(let node): "some layers of n\(node) have wrong bytes"
            case .broken(let node, let seconds): "n\(node) can run no step for \(seconds) s"
            }
        return switch moment {
        case .seconds(let seconds): "after \(seconds) s \(words)"
        case .line(let line): "after line \(line) \(words)"
        }
    }
}

extension Happening {
    package static func drawn(_ random: inout SeededGenerator, nodes: Int, clients: Int) -> Happening {
        let time = Double(random.below(150)) / 10
        let node = random.below(nodes)
        let length = Double(1 + random.below(150)) / 10
        func name() -> String {
            let number = random.below(nodes + clients)
            return number < nodes ? "n\(number)" : "c\(number - nodes)"
        }
        let what: What =
            switch random.below(11) {
            case 0..<3: .kill(node: node, seconds: length)
            case 3: .powerLoss(node: node, seconds: length)
            case 4, 5: .stall(from: name(), to: "n\(node)", seconds: length)
            case 6: .cut(name(), "n\(node)")
            case 7: .clockJump(node: node, seconds: length * 4)
            case 8: .fullDisk(node: node, layers: random.below(5), seconds: length)
            case 9: .broken(node: node, seconds: length)
            default: .rot(node: node)
            }
        return Happening(at: time, what)
    }
}

extension WholeMesh {
    /// Does nothing when the task is cancelled before its time has come.
    func happen(_ happening: Happening) async {
        switch happening.moment {
        case .seconds(let seconds): try? await world.clock.sleep(for: .seconds(seconds))
        case .line(let line): await world.wait(forLine: line)
        }
        guard !Task.isCancelled else { return }
        world.say("\(happening)")
        switch happening.what {
        case .kill(let node, let seconds): nodes[node].crash(for: .seconds(seconds), isDark: false)
        case .powerLoss(let node, let seconds):
            nodes[node].crash(for: .seconds(seconds), isDark: true)
            let lost = world.state.withLock { nodes[node].disk.losePower(&$0.random) }
            world.say("\(nodes[node].name) has lost or torn the layers \(lost.map(\.short))")
        case .stall(let from, let to, let seconds):
            for name in [from, to] { node(name)?.noteTrouble(for: .seconds(seconds)) }
            network.stall(from: from, to: to, for: .seconds(seconds))
        case .cut(let one, let other):
            for name in [one, other] { node(name)?.noteTrouble(for: .zero) }
            network.cut(one, other)
        case .clockJump(let node, let seconds):
            nodes[node].noteTrouble(for: .zero)
            nodes[node].clock.jump(by: .seconds(seconds))
        case .fullDisk(let node, let layers, let seconds):
            nodes[node].disk.setRoom(layers)
            try? await world.clock.sleep(for: .seconds(seconds))
            nodes[node].disk.setRoom(nil)
        case .broken(let node, let seconds):
            nodes[node].faults.withLock { $0 += 1 }
            try? await world.clock.sleep(for: .seconds(seconds))
            nodes[node].faults.withLock { $0 -= 1 }
        case .rot(let node):
            let rotten = world.state.withLock { nodes[node].disk.rot(&$0.random) }
            world.say("\(nodes[node].name) has other bytes in the layers \(rotten.map(\.short))")
        }
    }
}
