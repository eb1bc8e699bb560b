// Stages whose caller loses its link, comes back, or wants them to end: each told as a story on simulated links.
import MeshProtocol
import MeshSimulation
import NodeState
import RPC
import Reports
import Synchronization
import Testing

@Suite struct `A stage whose caller is gone` {
    /// Whether the node denies its callers.
    private final class Denial: Sendable {
        private let state = Mutex(false)

        var isSet: Bool { state.withLock { $0 } }
        func set() { state.withLock { $0 = true } }
    }

    /// A node whose stages take `time`, and clients that make one link to it after the other.
    private struct Story: Sendable {
        let clock: SimulatedClock
        let node: MeshSystem
        let services: DeskServices
        let lasting: LastingStages
        let denial = Denial()
        let diary = Diary()
        /// Lines and warnings of stages.
        let heard = Diary()

        /// Lives as long as the link.
        func linked(
            as name: String = "client", _ body: @escaping @Sendable (MeshSystem, SimulatedLink) async -> Void
        ) async {
            let client = MeshSystem(name: name, clock: MeshClock(clock))
            let ends = SimulatedLink.pair(
                PeerIdentity(name: name, role: .client, classes: ["default"]),
                PeerIdentity(name: node.name, role: .node, classes: []), clock: clock, seed: 1)
            let ready = Ready()
            async let near = client.serve(ends.left) { ready.set() }
            async let far = node.serve(ends.right, isDenied: { [denial] in denial.isSet })
            await ready.wait()
            await body(client, ends.left)
            client.leave("done")
            _ = await (near, far)
        }

        func order(from client: MeshSystem) async {
            let watcher = BuildWatcher.open("ear", on: client) { event in
                switch event {
                case .stageOutput(_, let line, _), .warning(let line): heard.write(line)
                default: break
                }
            } began: { _ in
                write("runs")
            }
            do {
                let outcome = try await NodeService.at(node.name, from: client).perform(Drawn.order()).outcomes[0]
                if case .made = outcome { write("made") } else { write("not made") }
            } catch { write("\(type(of: error))") }
            withExtendedLifetime(watcher) {}
        }

        /// The link breaks after so long.
        func cutOff(after duration: Duration) async {
            await linked { client, link in
                async let ordered: Void = order(from: client)
                await pass(duration)
                link.cut()
                await ordered
            }
        }

        func pass(_ duration: Duration) async { try? await clock.sleep(for: duration) }

        func write(_ line: String) { diary.write("\(line) after \(clock.now.elapsed.components.seconds) s") }

        func count() {
            let values = services.values
            write("\(values.running) run, \(values.stopped) stopped, \(values.performed) made")
        }
    }

    private static func tell(
        time: Duration, lines: Int = 0, isAwaited: Bool = false, _ body: @escaping @Sendable (Story) async -> Void
    ) throws -> [String] {
        try Simulation.run(seed: 1) { clock in
            let lasting = LastingStages(MeshClock(clock)) { _ in isAwaited }
            let node = MeshSystem(name: "node", clock: MeshClock(clock))
            let services = DeskServices(clock, time: time, lines: lines, lasting: lasting)
            let desk = NodeService.open(services, on: node)
            let story = Story(clock: clock, node: node, services: services, lasting: lasting)
            await withDiscardingTaskGroup { group in
                group.addTask { await lasting.run() }
                await body(story)
                group.cancelAll()
            }
            withExtendedLifetime(desk) {}
            return story.diary.lines
        }
    }

    @Test func `goes on, and is there when it comes back`() throws {
        let lines = try Self.tell(time: .seconds(20)) { story in
            await story.cutOff(after: .seconds(5))
            await story.pass(.seconds(10))
            await story.linked { client, _ in await story.order(from: client) }
            story.count()
        }
        #expect(
            lines == [
                "runs after 0 s", "LinkLost after 5 s", "runs after 15 s", "made after 20 s",
                "0 run, 0 stopped, 1 made after 20 s",
            ])
    }

    @Test func `tells who comes back what it said meanwhile`() throws {
        _ = try Self.tell(time: .seconds(20), lines: 600) { story in
            await story.cutOff(after: .milliseconds(35))
            await story.pass(.seconds(1))
            await story.linked { client, _ in await story.order(from: client) }
            let lines = story.heard.lines
            #expect(Set(lines) == Set((0..<600).map { "\($0)" }))
            #expect(lines.suffix(100) == (500..<600).map { "\($0)" }[...])
        }
    }

    @Test func `says how many lines are lost when it said too much meanwhile`() throws {
        _ = try Self.tell(time: .seconds(20), lines: 3_000) { story in
            await story.cutOff(after: .milliseconds(35))
            await story.pass(.seconds(1))
            await story.linked { client, _ in await story.order(from: client) }
            let lines = story.heard.lines
            #expect(lines.count { $0.hasSuffix("log lines dropped while the connection was down") } == 1)
            #expect(lines.suffix(1_000) == (2_000..<3_000).map { "\($0)" }[...])
        }
    }

    @Test func `ends when nobody comes back in time`() throws {
        let lines = try Self.tell(time: .seconds(100)) { story in
            await story.cutOff(after: .seconds(5))
            await story.pass(LastingStages.absenceMax - .seconds(1))
            story.count()
            await story.pass(.seconds(2))
            story.count()
        }
        #expect(lines.suffix(2) == ["1 run, 0 stopped, 0 made after 34 s", "0 run, 1 stopped, 0 made after 36 s"])
    }

    @Test func `is made to its end when others wait for it`() throws {
        let lines = try Self.tell(time: .seconds(100), isAwaited: true) { story in
            await story.cutOff(after: .seconds(5))
            await story.pass(.seconds(96))
            story.count()
        }
        #expect(lines.last == "0 run, 0 stopped, 1 made after 101 s")
    }

    /// Whoever comes back has all the time of its own link.
    @Test func `goes on with a second caller, and ends at once when that one takes it back`() throws {
        let lines = try Self.tell(time: .seconds(100)) { story in
            await story.cutOff(after: .seconds(5))
            await story.pass(.seconds(10))
            await story.linked { client, link in
                await withDiscardingTaskGroup { group in
                    group.addTask { await story.order(from: client) }
                    await story.pass(.seconds(40))
                    story.count()
                    group.cancelAll()
                }
                await client.settle(within: .seconds(1))
                link.cut()
            }
            story.count()
        }
        #expect(lines.contains("1 run, 0 stopped, 0 made after 55 s"))
        #expect(lines.last?.hasPrefix("0 run") == true)
    }

    /// The node hears nothing on the first link, and does not know yet that it is dead.
    @Test func `ends at once when an order over a new link is taken back`() throws {
        let lines = try Self.tell(time: .seconds(100)) { story in
            await story.linked { first, link in
                async let ordered: Void = story.order(from: first)
                await story.pass(.seconds(5))
                link.silence()
                await story.linked { client, _ in
                    await withDiscardingTaskGroup { group in
                        group.addTask { await story.order(from: client) }
                        await story.pass(.seconds(5))
                        group.cancelAll()
                    }
                    await story.pass(.seconds(1))
                }
                story.count()
                await ordered
            }
        }
        #expect(lines.contains { $0.hasPrefix("0 run, 1 stopped, 0 made") })
    }

    @Test func `ends at once when its caller says goodbye`() throws {
        let lines = try Self.tell(time: .seconds(100)) { story in
            await story.linked { client, _ in
                async let ordered: Void = story.order(from: client)
                await story.pass(.seconds(7))
                client.leave("it is over")
                await ordered
            }
            await story.pass(.seconds(1))
            story.count()
        }
        #expect(lines.last == "0 run, 1 stopped, 0 made after 8 s")
    }

    @Test func `ends at once when its caller is denied, whose link is closed by that`() throws {
        let lines = try Self.tell(time: .seconds(100)) { story in
            await story.linked { client, link in
                async let ordered: Void = story.order(from: client)
                await story.pass(.seconds(5))
                story.denial.set()
                link.cut()
                await ordered
            }
            await story.pass(.seconds(1))
            story.count()
        }
        #expect(lines.last == "0 run, 1 stopped, 0 made after 6 s")
    }

    @Test func `ends at once when its caller is denied after its link broke`() throws {
        let lines = try Self.tell(time: .seconds(100)) { story in
            await story.cutOff(after: .seconds(5))
            await story.pass(.seconds(5))
            story.lasting.endDenied()
            await story.pass(.seconds(1))
            story.count()
            story.denial.set()
            story.lasting.endDenied()
            await story.pass(.seconds(1))
            story.count()
        }
        #expect(lines.suffix(2) == ["1 run, 0 stopped, 0 made after 11 s", "0 run, 1 stopped, 0 made after 12 s"])
    }

    @Test func `is not given to anybody else`() throws {
        let lines = try Self.tell(time: .seconds(20)) { story in
            await story.cutOff(after: .seconds(5))
            await story.linked(as: "other") { client, _ in await story.order(from: client) }
            story.count()
        }
        #expect(lines.suffix(2) == ["made after 25 s", "0 run, 0 stopped, 2 made after 25 s"])
    }
}
