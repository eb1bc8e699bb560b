// Builds on hosts of several platforms: who runs and verifies a step, what is learned, and how a build without a host ends.
import Digests
import Images
import MeshSimulation
import Reports
import Scheduling
import Solver
import Stages
import Synchronization
import Testing

@Suite struct `Steps of another platform` {
    private final class Recorder: WorkerLink {
        /// Of each order, the platform of its program.
        let platforms = Mutex<[Platform?]>([])

        func remembered(_ steps: [StageDigest]) async throws -> [StageDigest: StepRecord] { [:] }

        func perform(
            _ shard: [ExecRequest], report: @escaping @Sendable (BuildEvent) -> Void,
            progress: @escaping @Sendable (StageProgress) -> Void
        ) async throws {
            for (number, order) in shard.enumerated() {
                platforms.withLock { $0.append(order.programPlatform) }
                progress(.made(number, StageResult(layer: nil, pulledFrom: nil, duration: .seconds(1))))
            }
        }
    }

    private static let plain = PlatformSupport(host: .amd64)
    private static let emulating = PlatformSupport(host: .amd64, emulated: [.arm64])

    /// Builds and verifies an arm64 image. The first host is the client, which builds only when it is alone.
    private func build(
        _ stage: DrawnStage = .run("make"), on hosts: PlatformSupport?...
    ) throws -> (outcome: BuildOutcome, ran: [[Platform?]]) {
        var image = DrawnImage.unstaged("app", .base("alpine"), stage)
        image.platform = .arm64
        let project = DrawnProject(image)
        return try Simulation.run(seed: 1) { clock in
            let world = SimulatedWorld(seed: 1, clock: clock, faults: .none)
            let workers = hosts.map { _ in Recorder() }
            let arrivals = hosts.indices.map { number in
                NodeArrival(
                    id: .init(UInt32(number)), name: number == 0 ? "" : "n\(number)",
                    capacity: .init(run: number > 0 || hosts.count == 1 ? 1 : 0, transfer: 1), worker: workers[number],
                    platforms: hosts[number])
            }
            let mesh = hosts.count > 1 ? SimulatedMesh(world) : nil
            let coordinator = Solver.Coordinator(
                project.request(),
                world: Solver.Coordinator.World(
                    frontend: SimulatedProject(project, world, builder: "weft"), destination: .repo(EmptyRepo()),
                    nodes: .init(arrivals, changes: mesh?.changes) { try await clock.sleep(for: $0) },
                    report: { _ in }, now: { world.moment }),
                isVerified: true)
            let outcome = await coordinator.run()
            _ = await coordinator.verify { _ in [] }
            return (outcome, workers.map { $0.platforms.withLock { $0 } })
        }
    }

    private func runKeys(_ outcome: BuildOutcome) -> [String] {
        outcome.durations.keys.filter { $0.contains("RUN") && !$0.hasPrefix("bytes") }.sorted()
    }

    @Test func `are built and verified on the native node`() throws {
        let (outcome, ran) = try build(on: Self.emulating, Self.emulating, nil, PlatformSupport(host: .arm64))
        #expect(outcome.failure == nil)
        #expect(ran == [[], [], [], [.arm64, .arm64]])
        #expect(runKeys(outcome) == ["run app/RUN1 for linux/arm64", "run app/RUN1 for linux/arm64 as a83fcb83"])
    }

    @Test func `are emulated without one, and their durations are kept apart`() throws {
        let (outcome, ran) = try build(on: Self.plain, Self.plain, Self.emulating)
        #expect(ran == [[], [], [.arm64, .arm64]])
        #expect(
            runKeys(outcome) == [
                "emulated run app/RUN1 for linux/arm64", "emulated run app/RUN1 for linux/arm64 as a83fcb83",
            ])
    }

    @Test func `that start no program run on any node`() throws {
        #expect(try build(.copy("files"), on: Self.plain, Self.plain).ran == [[], [nil, nil]])
    }

    @Test func `fail the build where no host runs them, with or without a mesh`() throws {
        for (outcome, ran) in [try build(on: Self.plain), try build(on: Self.emulating, Self.plain, nil)] {
            #expect(outcome.failure?.contains("app/RUN1 runs programs for linux/arm64") == true)
            #expect(outcome.failure?.contains("install the package qemu-user-static") == true)
            #expect(ran.allSatisfy { $0.isEmpty })
        }
    }
}
