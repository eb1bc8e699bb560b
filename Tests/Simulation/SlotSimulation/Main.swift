// Prints how well many builds share a mesh, by a discrete-event model over the real `Scheduler` and `SlotQueue`.
import ArgumentParser

@main
struct Main: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "SlotSimulation", abstract: "Simulate many builds on one mesh.",
        discussion: """
            Each build is a client of its own and starts within the first 2 s. An image is a COPY of 50 ms and a RUN of \
            8 to 12 s; no step is shared. A message takes 1 ms, and inputs take no time. The bound is the work divided by \
            the slots, or the end of the last image if none waited.

            Calls, replies and cancellations each count as a message. Not counted: handshakes, keep-alives, gossip, \
            member lists, claims, cache lookups, transfers, logs and build records. Demand reports are counted as polls, \
            also those that a real client skips, and nodes do not act on them.
            """)

    @Option var builds = 50
    @Option var nodes = 50
    @Option(help: "Of each node.") var slots = 2
    @Option(help: "Of each build.") var images = 8
    @Option var seed: UInt64 = 1

    func validate() throws {
        guard min(builds, nodes, slots, images) > 0 else { throw ValidationError("sizes must be positive") }
    }

    func run() throws {
        let mesh = ModelMesh(nodes: nodes, slots: slots, seed: seed)
        let bound = mesh.run(builds: builds, images: images)
        let steps = Int64(2 * builds * images)
        print(
            "\(builds) builds on \(nodes) nodes of \(slots) slots: \(steps) steps, \(mesh.starts) starts, \(mesh.moves) moves"
        )
        print("makespan: \(ratio(mesh.now, 1_000)) s, \(ratio(mesh.now, bound))x the bound of \(ratio(bound, 1_000)) s")
        print("longest idle time of a slot while a step was queued: \(mesh.longestIdle) ms")
        print("messages a step: \(ratio(mesh.messages.values.reduce(0, +), steps))")
        for kind in ModelMesh.MessageKind.allCases { print("  \(kind): \(ratio(mesh.messages[kind] ?? 0, steps))") }
        print("see --help for the messages that are not counted")
        guard mesh.starts == steps, mesh.openBuilds == 0 else { throw ExitCode.failure }
    }

    private func ratio(_ value: Int64, _ base: Int64) -> Double { (Double(value) / Double(base) * 100).rounded() / 100 }
}
