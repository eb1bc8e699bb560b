// The first and the last words on a link: names, nonsense.
import MeshProtocol
import MeshSimulation
import RPC
import Reports
import TestSupport
import Testing

@Suite struct `A link between systems` {
    @Test(arguments: [
        ("impostor", PeerIdentity.Role.node), (PeerIdentity.guest(of: "left"), PeerIdentity.Role.node),
        (PeerIdentity.guest(of: "right"), PeerIdentity.Role.client),
    ])
    func `of another name than its certificate's is refused`(name: String, role: PeerIdentity.Role) throws {
        let end = try Simulation.run(seed: 1) { clock in
            let (left, right) = SimulatedLink.pair(
                PeerIdentity(name: "left", role: .node, classes: []),
                PeerIdentity(name: "right", role: role, classes: []), clock: clock, seed: 1)
            let one = MeshSystem(name: "left", clock: MeshClock(clock))
            let other = MeshSystem(name: name, clock: MeshClock(clock))
            async let end = one.serve(left)
            async let ignored = other.serve(right)
            return (await end, await ignored).0
        }
        #expect(end == .unfit("it identifies as \(name), but its certificate is for right"))
    }

    /// Its calls are a client's, also to that node, and it hears what its stages say.
    @Test(arguments: ["a", String(repeating: "a", count: WireName.nodeBytesMax)])
    func `of a build on a node's own host has the node's certificate`(name: String) throws {
        let lines = try Simulation.run(seed: 1) { clock in
            let (ownLink, nodeLink) = SimulatedLink.pair(
                PeerIdentity(name: name, role: .node, classes: ["default"]),
                PeerIdentity(name: name, role: .node, classes: ["default"]), clock: clock, seed: 1)
            let build = MeshSystem(name: PeerIdentity.guest(of: name), clock: MeshClock(clock))
            let node = MeshSystem(name: name, clock: MeshClock(clock))
            let desk = NodeService.open(DeskServices(clock, lines: 2), on: node)
            let (diary, ready) = (Diary(), Ready())
            async let buildEnd = build.serve(ownLink) { ready.set() }
            async let nodeEnd = node.serve(nodeLink)
            await ready.wait()
            await Self.order(from: build, at: name, diary)
            build.leave("done")
            _ = (await buildEnd, await nodeEnd)
            withExtendedLifetime(desk) {}
            return diary.lines
        }
        #expect(
            lines == [
                "0", "1", "made", "\(name) refused: a client may not call node.gossip/1", #"repos([".\#(name)"])"#,
            ])
    }

    private static func order(from build: MeshSystem, at node: String, _ diary: Diary) async {
        let watcher = BuildWatcher.open("ear", on: build) { event in
            if case .stageOutput(_, let line, _) = event { diary.write(line) }
        }
        do {
            let desk = try NodeService.at(node, from: build)
            if case .made = try await desk.perform(Drawn.order()).outcomes[0] { diary.write("made") }
            do { _ = try await desk.gossip(GossipPacket(bytes: [1])) } catch { diary.write("\(error)") }
            diary.write("\(try await desk.ledger(LedgerQuery(.repos)))")
        } catch { diary.write("\(error)") }
        withExtendedLifetime(watcher) {}
    }

    @Test func `ends when no hello comes`() throws {
        let (end, time) = try Simulation.run(seed: 1) { clock in
            let pair = DeskPair(clock, seed: 1)
            let end = await pair.left.serve(pair.leftLink)
            return (end, clock.now.elapsed)
        }
        #expect(end == .broken("handshake with right failed: closed"))
        #expect(time >= .seconds(10) && time < .seconds(11))
    }

    @Test func `ends when its task is cancelled`() throws {
        let ends = try Simulation.run(seed: 1) { clock in
            let pair = DeskPair(clock, seed: 1)
            async let right = pair.right.serve(pair.rightLink)
            let left = await withTaskGroup(of: LinkEnd.self) { group in
                group.addTask { await pair.left.serve(pair.leftLink) }
                try? await clock.sleep(for: .seconds(3))
                group.cancelAll()
                return await group.next()
            }
            return [left, await right]
        }
        #expect(ends == [.left("it was cancelled"), .closed])
    }

    @Test func `ends when the peer asks and doesn't read the answers`() throws {
        let (end, most) = try Simulation.run(seed: 1) { clock in
            var limits = CallLimits()
            limits.incomingCallsMax = 4
            limits.waitingFramesMax = 50
            let pair = DeskPair(clock, seed: 1, limits: limits, time: .milliseconds(1))
            async let end = pair.right.serve(pair.rightLink)
            try? await pair.leftLink.send(Self.hello)
            for id in UInt8(1)...127 {
                try? await pair.leftLink.send([2, 0x08, id] + Self.cardCall)
                try? await clock.sleep(for: .milliseconds(50))
            }
            return (await end, pair.rightServices.values.most)
        }
        #expect(end == .violated("it does not read its responses"))
        #expect(most <= 4)
    }

    private static let hello: [UInt8] = [1, 0x0a, 4] + Array("left".utf8)
    /// All of a call but its number: node.card/1 at node, with 1 s left.
    private static let cardCall: [UInt8] =
        [0x12, 11] + Array("node.card/1".utf8) + [0x1a, 4] + Array("node".utf8) + [0x20, 0x80, 0x94, 0xeb, 0xdc, 3]

    /// Frames of every kind with bytes that are wrong, after a right hello.
    @Test func `ends with a reason when the peer talks nonsense`() throws {
        for seed in Seeds.first(400) {
            let (end, violations, running) = try Simulation.run(seed: seed) { clock in
                let pair = DeskPair(clock, seed: seed, time: .seconds(1_000))
                async let end = pair.right.serve(pair.rightLink)
                await Self.babble(pair.leftLink, seed: seed)
                // A peer that only said what is allowed is let go for its silence.
                return (await end, pair.right.counts.values.violations, pair.rightServices.values.running)
            }
            switch end {
            case .violated: #expect(violations == 1)
            case .silent, .goodbye, .closed, .broken: #expect(violations == 0)
            case .unfit, .left: Issue.record("seed \(seed): \(end)")
            }
            #expect(running == 0)
        }
    }

    private static func babble(_ link: SimulatedLink, seed: UInt64) async {
        var random = SeededGenerator(seed: seed)
        try? await link.send(hello)
        _ = try? await link.next()
        for _ in 0..<20 {
            var frame: [UInt8] = [2, 0x08, UInt8(1 + random.below(100))] + cardCall
            switch random.below(4) {
            case 0: frame = (0..<random.below(30)).map { _ in UInt8(truncatingIfNeeded: random.next()) }
            case 1: frame[random.below(frame.count)] = UInt8(truncatingIfNeeded: random.next())
            case 2: frame = [UInt8(random.below(12))] + frame
            default: break
            }
            do { try await link.send(frame) } catch { return }
        }
    }
}
