// A host with a node: its disk and its clock outlive the processes that run there.
import Gossip
import Synchronization

package final class HostedNode: Sendable {
    private struct State {
        var life: NodeLife?
        var lives: UInt64 = 0
        /// No process begins before.
        var downUntil = Duration.zero
        /// When its view of the mesh changed last, and until when something harms it.
        var viewedAt = Duration.zero
        var troubledUntil = Duration.zero
    }

    let name: NodeName
    let slots: Int
    let disk: SimulatedDisk
    let clock: JumpingClock
    let mesh: WholeMesh
    /// Faults of the host that are in force: with any, no step runs.
    let faults = Mutex(0)
    private let state = Mutex(State())

    init(_ name: NodeName, slots: Int, in mesh: WholeMesh) {
        self.name = name
        self.slots = slots
        self.mesh = mesh
        disk = SimulatedDisk(mesh.world.clock)
        clock = JumpingClock(source: mesh.world.clock)
        mesh.network.attach(disk, at: name.text)
    }

    var life: NodeLife? { state.withLock { $0.life } }

    var reading: ClockReading {
        let elapsed = clock.now.elapsed
        return ClockReading(
            moment: Moment(nanoseconds: elapsed.milliseconds * 1_000_000),
            wallMilliseconds: SimulatedWorld.epoch + elapsed.milliseconds)
    }

    /// One process after the other, until the task is cancelled.
    func run() async {
        while !Task.isCancelled {
            let number = state.withLock { state in
                state.lives += 1
                return state.lives
            }
            let life = NodeLife(self, number: number)
            state.withLock { $0.life = life }
            mesh.world.say("\(name) starts")
            await life.run()
            state.withLock { $0.life = nil }
            let downUntil = state.withLock { $0.downUntil }
            try? await mesh.world.clock.sleep(until: .init(elapsed: downUntil), tolerance: nil)
        }
    }

    // MARK: Faults

    /// - Parameter isDark: with its host: what was written last may be lost, and nobody is told.
    func crash(for duration: Duration, isDark: Bool) {
        guard let life else { return }
        mesh.world.say("\(name) \(isDark ? "loses power" : "is killed")")
        state.withLock { $0.downUntil = mesh.world.clock.now.elapsed + duration }
        noteTrouble(for: duration)
        mesh.network.end(name.text, isDark: isDark)
        life.kill()
    }

    /// The error looks like a step's own, and is none for which a build may fail.
    func requireWorkingHost() throws {
        if faults.withLock({ $0 > 0 }) { throw SimulatedFault(description: "the runtime of \(name) exited with 1") }
    }

    // MARK: Quiet

    func noteView() { state.withLock { $0.viewedAt = mesh.world.clock.now.elapsed } }

    func noteTrouble(for duration: Duration) {
        state.withLock { $0.troubledUntil = max($0.troubledUntil, mesh.world.clock.now.elapsed + duration) }
    }

    /// Since when nothing happened to it, nor to its view of the mesh.
    var quietSince: Duration { state.withLock { max($0.viewedAt, $0.troubledUntil) } }
}
