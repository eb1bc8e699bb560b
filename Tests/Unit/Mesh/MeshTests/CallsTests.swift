// Calls between two nodes, each told as a story on a simulated link.
import Distributed
import MeshProtocol
import MeshSimulation
import RPC
import Reports
import TestSupport
import Testing

@Suite struct `Calls between nodes` {
    /// Runs a story between two desks, and gives what it wrote down.
    static func tell(
        seed: UInt64 = 1, leftRole: PeerIdentity.Role = .node, limits: CallLimits = CallLimits(),
        time: Duration = .seconds(1), lines: Int = 0,
        rightCard: NodeInfo = Drawn.card,
        _ story: @escaping @Sendable (DeskPair, SimulatedClock, Diary) async throws -> Void
    ) throws -> (lines: [String], ends: (left: LinkEnd, right: LinkEnd), pair: DeskPair) {
        try Simulation.run(seed: seed) { clock in
            let pair = DeskPair(
                clock, seed: seed, leftRole: leftRole, limits: limits, time: time, lines: lines, rightCard: rightCard)
            let diary = Diary()
            let ends = await pair.run { pair in
                do { try await story(pair, clock, diary) } catch { diary.write("\(error)") }
            }
            return (diary.lines, ends, pair)
        }
    }

    /// Each function is called, so each symbol in the table is the compiler's.
    @Test func `that the peer cancelled show no Swift type`() {
        #expect("\(CallError.failed(peer: "b", message: "CancellationError()"))" == "b cancelled the request")
        #expect("\(CallError.failed(peer: "b", message: "disk full"))" == "b failed: disk full")
    }

    @Test func `reach every function of a desk`() throws {
        let told = try Self.tell { pair, _, diary in
            let desk = try NodeService.at("right", from: pair.left)
            diary.write(try await desk.card().name)
            diary.write("\(try await desk.members().rows.count)")
            diary.write("\(try await desk.gossip(GossipPacket(bytes: [1, 2, 3])).bytes)")
            diary.write("\(try await desk.availability(AvailabilityQuery(names: [])).rows.count)")
            diary.write("\(try await desk.remembered(StepQuery(steps: [], partition: "")).steps.count)")
            diary.write("\(try await desk.lacking(NeedsQuery(objects: [], layers: [])).objects.count)")
            diary.write("\(try await desk.layerBlobs(LayerQuery(diffIDs: [])).blobs.count)")
            diary.write("\(try await desk.importChecksum(GoldenMessages.importQuery))")
            diary.write("\(try await desk.patchConflict(GoldenMessages.patchQuery))")
            try await desk.refreshClaims(GoldenMessages.claimRefresh)
            try await desk.releaseClaims(GoldenMessages.claimReleases)
            diary.write("\(try await desk.claim(GoldenMessages.claimQuery).answers)")
            diary.write("\(try await desk.certificate(CertificateQuery(request: [], certificate: [], signature: [])))")
            diary.write("\(try await desk.ledger(LedgerQuery(.repos)))")
            diary.write("\(try await desk.takeOver(GoldenMessages.handoverRequest).layers.count)")
            _ = try await desk.report(BuildDemand(build: "b", backlog: 1, runningElsewhere: 2))
            _ = try await desk.durations(DurationQuery(partition: "", project: "p"))
            _ = try await desk.fingerprints(GoldenMessages.fingerprintQuery)
            try await desk.recall(RecallRequest(watcher: "ear"))
            // An offer is accepted, declined, and made by a node that was not asked.
            for (name, node, build) in [("t1", "right", "b"), ("t2", "right", nil), ("t3", "other", "b")] {
                let taker = SlotTaker.open(name, for: node, on: pair.left) { build }
                try await desk.offerSlot(SlotRequest(taker: name, buildClass: "", running: 0))
                withExtendedLifetime(taker) {}
            }
            try await desk.drain(DrainReason("because"))
            try await desk.resume(DrainReason("it is over"))
            let watcher = BuildWatcher.open("ear", on: pair.left) { _ in }
            if case .made = try await desk.perform(Drawn.order()).outcomes[0] { diary.write("made") }
            withExtendedLifetime(watcher) {}
        }
        #expect(
            told.lines == [
                "n1.example", "0", "[3, 2, 1]", "0", "0", "0", "0", #"invalid(message: "b")"#,
                #"unavailable(reason: "b")"#,
                #"[MeshProtocol.ClaimAnswer.held(by: "left", build: "b")]"#,
                "keyless", #"repos(["left"])"#, "1", "made",
            ])
        #expect(told.pair.rightServices.values.gossipers == ["left"])
        #expect(told.pair.rightServices.values.takers == ["b", nil, nil])
        #expect(told.pair.rightServices.values.claims == ["left refreshes 7", "left releases 8"])
        #expect(told.ends.left == .left("done"))
        #expect(told.ends.right == .goodbye("done"))
    }

    @Test func `of this node's own desk are no calls over a link`() throws {
        let told = try Self.tell { pair, _, diary in
            let desk = try NodeService.at("left", from: pair.left)
            diary.write(try await desk.card().name)
        }
        #expect(told.lines == ["n1.example"])
        #expect(told.pair.right.counts.values.calls == 0)
    }

    @Test func `that take too long end with their deadline, at both ends`() throws {
        let told = try Self.tell(time: .seconds(60)) { pair, clock, diary in
            let desk = try NodeService.at("right", from: pair.left)
            do {
                _ = try await CallTimeout.$current.withValue(.seconds(3)) { try await desk.card() }
            } catch { diary.write("\(error) after \(clock.now.elapsed < .seconds(4) ? "3 s" : "longer")") }
            try await clock.sleep(for: .seconds(1))
            diary.write("\(pair.rightServices.values.running) run, \(pair.rightServices.values.stopped) stopped")
        }
        #expect(told.lines == ["RPC node.card/1 to right timed out after 3 s", "0 run, 1 stopped"])
        #expect(told.ends.right == .goodbye("done"))
    }

    @Test(arguments: 1...5) func `end with their own deadlines, whatever those of earlier calls are`(
        seed: UInt64
    ) throws {
        let told = try Self.tell(seed: seed, time: .seconds(600)) { pair, clock, diary in
            let desk = try NodeService.at("right", from: pair.left)
            // The second round finds a link whose timer has nothing to wait for.
            for _ in 0..<2 {
                await withDiscardingTaskGroup { group in
                    for seconds in [40, 10, 30, 20] {
                        group.addTask {
                            let start = clock.now.elapsed
                            _ = try? await CallTimeout.$current.withValue(.seconds(seconds)) { try await desk.card() }
                            diary.write("\(seconds): \(clock.now.elapsed - start)")
                        }
                        try? await clock.sleep(for: .seconds(1))
                    }
                }
                try await clock.sleep(for: .seconds(1))
            }
            diary.write("\(pair.rightServices.values.running) run, \(pair.rightServices.values.stopped) stopped")
        }
        let round = [10, 20, 30, 40].map { "\($0): \(Duration.seconds($0))" }
        #expect(told.lines == round + round + ["0 run, 8 stopped"])
    }

    @Test func `that are cancelled end at once, and stop at the other end`() throws {
        let told = try Self.tell(time: .seconds(60)) { pair, clock, diary in
            let desk = try NodeService.at("right", from: pair.left)
            await withDiscardingTaskGroup { group in
                group.addTask {
                    do { _ = try await desk.card() } catch { diary.write("\(error) at \(clock.now.elapsed)") }
                }
                try? await clock.sleep(for: .seconds(2))
                diary.write("cancel at \(clock.now.elapsed)")
                group.cancelAll()
            }
            try await clock.sleep(for: .seconds(1))
            diary.write("\(pair.rightServices.values.running) run, \(pair.rightServices.values.stopped) stopped")
        }
        #expect(told.lines.count == 3)
        #expect(told.lines.first?.dropFirst("cancel".count) == told.lines[1].dropFirst("CancellationError()".count))
        #expect(told.lines.last == "0 run, 1 stopped")
    }

    @Test func `fail when the link is cut, and nothing goes on`() throws {
        let told = try Self.tell(time: .seconds(60)) { pair, clock, diary in
            let desk = try NodeService.at("right", from: pair.left)
            await withDiscardingTaskGroup { group in
                for _ in 0..<5 {
                    group.addTask { do { _ = try await desk.card() } catch { diary.write("\(error)") } }
                }
                try? await clock.sleep(for: .seconds(2))
                pair.leftLink.cut()
            }
            try await clock.sleep(for: .milliseconds(1))
            diary.write("\(pair.rightServices.values.running) run, \(pair.rightServices.values.stopped) stopped")
            do { _ = try await desk.card() } catch { diary.write("\(error)") }
        }
        #expect(
            told.lines == Array(repeating: "no connection to right: cut", count: 5) + [
                "0 run, 5 stopped", "no connection to right: not connected",
            ])
        #expect(told.ends.left == .broken("cut"))
        #expect(told.ends.right == .broken("cut"))
    }

    @Test func `over a link that is dead in one direction fail when nothing was heard for long`() throws {
        for fromLeft in [true, false] {
            let told = try Self.tell(time: .seconds(6_000)) { pair, clock, diary in
                let desk = try NodeService.at("right", from: pair.left)
                await withDiscardingTaskGroup { group in
                    let watcher = BuildWatcher.open("ear", on: pair.left) { _ in }
                    group.addTask {
                        do { _ = try await desk.perform(Drawn.order()) } catch { diary.write("\(error)") }
                        withExtendedLifetime(watcher) {}
                    }
                    try? await clock.sleep(for: .seconds(2))
                    (fromLeft ? pair.leftLink : pair.rightLink).silence()
                }
                diary.write("before 3 min: \(clock.now.elapsed < .seconds(180))")
                try await clock.sleep(for: .seconds(120))
                diary.write("\(pair.rightServices.values.running) run")
            }
            #expect(told.lines.count == 3)
            #expect(told.lines.first?.hasPrefix("no connection to right: ") == true)
            #expect(told.lines.suffix(2) == ["before 3 min: true", "0 run"])
        }
    }

    @Test func `survive a link that stalls for a while`() throws {
        let told = try Self.tell { pair, clock, diary in
            try await clock.sleep(for: .seconds(1))
            pair.leftLink.stall(for: .seconds(20))
            pair.rightLink.stall(for: .seconds(25))
            let desk = try NodeService.at("right", from: pair.left)
            diary.write(try await CallTimeout.$current.withValue(.seconds(60)) { try await desk.card().name })
        }
        #expect(told.lines == ["n1.example"])
    }

    @Test func `to a busy peer are repeated where the limits say so`() throws {
        var limits = CallLimits()
        limits.incomingCallsMax = 3
        limits.busyRetryPause = .milliseconds(200)
        let told = try Self.tell(limits: limits) { pair, _, diary in
            let desk = try NodeService.at("right", from: pair.left)
            try await withThrowingDiscardingTaskGroup { group in
                for _ in 0..<10 { group.addTask { diary.write(try await desk.card().name) } }
            }
        }
        #expect(told.lines == Array(repeating: "n1.example", count: 10))
        #expect(told.pair.right.counts.values.busy >= 7)
    }

    @Test func `beyond what a peer takes at once are answered busy`() throws {
        var limits = CallLimits()
        limits.incomingCallsMax = 3
        let told = try Self.tell(limits: limits) { pair, _, diary in
            let desk = try NodeService.at("right", from: pair.left)
            await withDiscardingTaskGroup { group in
                for _ in 0..<10 {
                    group.addTask {
                        do { diary.write(try await desk.card().name) } catch { diary.write("\(error)") }
                    }
                }
            }
            diary.write(try await desk.card().name)
        }
        #expect(told.lines.count { $0 == "n1.example" } == 4)
        #expect(told.lines.count { $0 == "right is busy" } == 7)
        #expect(told.pair.right.counts.values.busy == 7)
        #expect(told.pair.rightServices.values.most == 3)
    }

    @Test func `that only nodes may make are refused to clients, and counted`() throws {
        let told = try Self.tell(leftRole: .client) { pair, _, diary in
            let desk = try NodeService.at("right", from: pair.left)
            do { _ = try await desk.gossip(GossipPacket(bytes: [1])) } catch { diary.write("\(error)") }
            diary.write(try await desk.card().name)
        }
        #expect(told.lines == ["right refused: a client may not call node.gossip/1", "n1.example"])
        #expect(told.pair.right.counts.values.refusedCallers == 1)
        #expect(told.pair.rightServices.values.gossipers == [])
    }

    /// A client's certificate may bear any name that its authority signs.
    @Test func `never go to a client that has the name of a node`() throws {
        let told = try Self.tell(leftRole: .client) { pair, _, diary in
            let desk = try NodeService.at("left", from: pair.right)
            do { _ = try await desk.card() } catch { diary.write("\(error)") }
        }
        #expect(told.lines == ["no connection to left: not connected"])
    }

    @Test func `to actors that aren't there are refused`() throws {
        let told = try Self.tell { pair, _, diary in
            for id in ["nobody", "ear", NodeService.name] {
                let heard = try BuildWatcher.resolve(id: MeshAddress(node: "right", actor: id), using: pair.left)
                do { try await heard.heard(StageEvents([])) } catch { diary.write("\(error)") }
            }
        }
        #expect(
            told.lines
                == ["nobody", "ear", "node"].map { "right refused: right has no service \($0) for build.heard/1" })
        #expect(told.pair.right.counts.values.unknownActors == 3)
    }

    @Test(.tags(.slow)) func `carry messages of many frames beside small ones`() throws {
        let told = try Self.tell { pair, clock, diary in
            let desk = try NodeService.at("right", from: pair.left)
            let big = GossipPacket(bytes: (0..<5_000_000).map { UInt8(truncatingIfNeeded: $0) })
            await withDiscardingTaskGroup { group in
                for _ in 0..<3 {
                    group.addTask {
                        let answer = try? await desk.gossip(big)
                        diary.write("big \(answer?.bytes == big.bytes.reversed())")
                    }
                }
                try? await clock.sleep(for: .milliseconds(1))
                group.addTask {
                    diary.write("small \((try? await desk.gossip(GossipPacket(bytes: [1, 2])))?.bytes ?? [])")
                }
            }
        }
        // The frames on their way when it was made are before it.
        #expect(told.lines.firstIndex(of: "small [2, 1]").map { $0 < 2 } == true)
        #expect(told.lines.count { $0 == "big true" } == 3)
    }

    @Test func `too large for a message fail where they are made`() throws {
        let told = try Self.tell { pair, _, diary in
            let desk = try NodeService.at("right", from: pair.left)
            let packet = GossipPacket(bytes: Array(repeating: 0, count: MessageLimits.payloadBytesMax))
            do { _ = try await desk.gossip(packet) } catch {
                diary.write("\(error)".contains("the limit is") ? "too large" : "\(error)")
            }
            // This one the other side doesn't take, and the link lives on.
            let refused = GossipPacket(bytes: Array(repeating: 0, count: MessageLimits.payloadBytesMax - 5))
            do { _ = try await desk.gossip(refused) } catch {
                diary.write("\(error)".contains("bytes has 67104763") ? "refused" : "\(error)")
            }
        }
        #expect(told.lines == ["too large", "refused"])
    }
}
