// A node's process from its start to its end: the real actors of the mesh over simulated links and a simulated disk.
import Claims
import Digests
import Gossip
import MembershipSimulation
import MeshProtocol
import NodeState
import RPC
import Reports
import Solver
import Stages
import Synchronization

/// As `NodeHost` and `NodeProcess` join them, without what they do to files.
final class NodeLife: NodeServices {
    let node: HostedNode
    let links: DialledLinks
    let view: MeshView
    let claims: ClaimKeeper
    private let member: Member
    private let availability: AvailabilityKeeper
    let admission: Admission
    private let lasting: LastingStages
    let health: NodeHealth
    private let maker: StageMaker
    private let desk = Mutex<NodeService?>(nil)
    private let killed: AsyncStream<Void>
    private let killer: AsyncStream<Void>.Continuation
    private let isKilled = Mutex(false)
    private let isEnding = Mutex(false)
    private let demands = Mutex<[String: (demand: BuildDemand, call: IncomingCall)]>([:])

    init(_ node: HostedNode, number: UInt64) {
        let (clock, name, world) = (node.clock, node.name, node.mesh.world)
        let links = DialledLinks(
            PeerIdentity(name: name.text, role: .node, classes: []), in: node.mesh.network, MeshClock(clock))
        let view = MeshView(own: name.text)
        let gossip = GossipLinks(links)
        self.node = node
        self.links = links
        self.view = view
        let wall = world.milliseconds + Int64(number)
        member = Self.member(node, gossip, view, seed: UInt64(world.below(.max)), incarnation: UInt64(wall))
        let holdings = Holdings(
            name: name, key: FakeSigner.key(of: name), epoch: UInt64(wall), signer: FakeSigner(name),
            seed: UInt64(world.below(.max)), at: node.reading.moment)
        let availability = AvailabilityKeeper(
            holdings,
            world: AvailabilityKeeper.World(
                send: { await gossip.send($0, to: $1, in: view) }, hear: { _ in },
                distance: { view.distance(to: $0) }, moment: { node.reading.moment },
                sleep: { try await clock.sleep(for: $0) }))
        self.availability = availability
        let claims = ClaimKeeper(
            own: name, firstNumber: UInt64(wall) << 20, limits: node.mesh.claimLimits,
            world: ClaimKeeper.World(
                view: { view.homes }, desk: { try await links.desk(of: $0, in: view) }, clock: MeshClock(clock)))
        self.claims = claims
        admission = Admission(slots: node.slots, node: name.text)
        lasting = LastingStages(MeshClock(clock)) { await claims.isAwaited($0) }
        health = NodeHealth(
            NodeHealth.World(
                clock: MeshClock(clock), trial: { try node.requireWorkingHost() }, suspectsFault: { false },
                changed: { world.say("\(name) is \($0 == nil ? "healthy" : "unhealthy")") }))
        maker = StageMaker(
            host: name.text, world: world, disk: node.disk,
            layers: LayerFetcher(
                world: world, disk: node.disk, links: links, nodes: { view.nearest },
                beliefs: { await availability.holders(of: $0).map(\.text) }))
        (killed, killer) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1))
        desk.withLock { $0 = NodeService.open(self, on: links.system) }
    }

    private static func member(
        _ node: HostedNode, _ gossip: GossipLinks, _ view: MeshView, seed: UInt64, incarnation: UInt64
    ) -> Member {
        var card = MemberInfo(
            peerAddress: DialledLinks.address(node.name.text).description, key: FakeSigner.key(of: node.name))
        card.slots = UInt32(node.slots)
        let swim = Swim(
            name: node.name, card: card, incarnation: incarnation, signer: FakeSigner(node.name), seed: seed,
            at: node.reading)
        for row in swim.rows { view.note(row) }
        let world = Member.World(
            send: { await gossip.send($0, to: $1) },
            hear: { effect in
                guard case .changed(let row) = effect else { return }
                view.note(row)
                node.noteView()
                node.mesh.world.say("\(node.name): \(row.name) is \(row.state)")
            }, reading: { node.reading }, sleep: { try await node.clock.sleep(for: $0) })
        return Member(swim, world: world)
    }

    // MARK: Life

    /// Until it is killed, or the task is cancelled.
    func run() async {
        await withTaskGroup(of: Void.self) { group in
            group.addTask { for await _ in self.killed {} }
            group.addTask { await self.live() }
            await group.next()
            group.cancelAll()
        }
        desk.withLock { $0 = nil }
    }

    private func live() async {
        member.tell(
            .join(node.mesh.nodeNames.filter { $0 != node.name.text }.map { DialledLinks.address($0).description }))
        await withDiscardingTaskGroup { group in
            group.addTask { await self.links.run() }
            group.addTask { await self.member.run() }
            group.addTask { await self.availability.run() }
            group.addTask { await self.claims.run() }
            group.addTask { await self.lasting.run() }
            group.addTask { await self.health.run() }
            group.addTask { await self.tellHoldings() }
            group.addTask { await self.tickAdmission() }
        }
    }

    /// As `ClientDemands.run`.
    private func tickAdmission() async {
        repeat {
            let current = demands.withLock { $0 }.filter { $0.value.call.disconnectedFor == nil }
            admission.tick(runningElsewhere: current.mapValues(\.demand.runningElsewhere))
        } while (try? await node.clock.sleep(for: SlotQueue.tickInterval)) != nil
    }

    private func tellHoldings() async {
        var met: [Holdings.Peer] = []
        while (try? await node.clock.sleep(for: .milliseconds(200))) != nil {
            let news = node.disk.takeNews()
            await availability.note(held: news.held, dropped: news.dropped)
            let peers = view.peers
            if peers != met { await availability.meet(peers) }
            met = peers
        }
    }

    func kill() {
        isKilled.withLock { $0 = true }
        killer.finish()
    }

    var isUp: Bool { !isKilled.withLock { $0 } }

    // MARK: Calls

    func card() -> NodeInfo {
        let counts = admission.counts
        var card = NodeInfo(
            name: node.name.text, version: "1", zone: "", peerAddress: DialledLinks.address(node.name.text).description,
            registryAddress: "", slots: node.slots, transfers: 1, memoryBytes: nil,
            isDraining: isEnding.withLock { $0 }, isFull: node.disk.isFull, running: counts.running,
            waiting: counts.waiting)
        card.platforms = node.mesh.platforms?.nodes[node.name.text]
        card.fault = health.history.fault ?? ""
        return card
    }

    func report(_ demand: BuildDemand) async -> BuildSlots {
        if let call = IncomingCall.current { demands.withLock { $0[demand.build] = (demand, call) } }
        return BuildSlots(running: admission.running(of: demand.build))
    }

    func offerSlot(_ request: SlotRequest, to peer: PeerIdentity, _ offer: SlotTaker.Decision) async {
        await admission.offerSlot(request, memory: 0, clock: MeshClock(node.clock), offer)
    }

    func members() -> MemberRows { MemberRows(rows: view.rows.map { MemberRow($0) }) }

    func gossip(_ packet: GossipPacket, from peer: PeerIdentity) -> GossipPacket {
        let (world, faults) = (node.mesh.world, node.mesh.world.faults)
        guard let name = NodeName(peer.name), !world.chance(faults.lostPackets) else { return GossipPacket(bytes: []) }
        for _ in 0...(world.chance(faults.doubledPackets) ? 1 : 0) {
            if packet.isAvailability {
                availability.tell(.received(packet.bytes, from: name))
            } else {
                member.tell(.received(packet.bytes, from: name))
            }
        }
        return GossipPacket(bytes: [])
    }

    func availability(_ query: AvailabilityQuery) async -> AvailabilityAnswer { await availability.answer(query) }

    func remembered(_ query: StepQuery) async -> CachedSteps {
        CachedSteps(steps: node.disk.remembered(query.steps))
    }

    func lacking(_ query: NeedsQuery) async -> Lacking {
        var layers: [BlobDigest] = []
        for layer in query.layers {
            let isThere = try? await maker.layers.bring(layer.diffID, hints: layer.holders)
            if isThere != true { layers.append(layer.diffID) }
        }
        return Lacking(objects: [], layers: layers)
    }

    func importChecksum(_ query: ImportQuery) async -> ImportAnswer { .unavailable(reason: "") }
    func patchConflict(_ query: PatchQuery) async -> PatchAnswer { .unavailable(reason: query.build) }
    func layerBlobs(_ query: LayerQuery) async -> LayerBlobs {
        let there = query.diffIDs.filter { query.isDoubted ? node.disk.verify($0) : node.disk.has($0) }
        return LayerBlobs(blobs: there.map { LayerBlob(diffID: $0, blob: $0, byteCount: 1) })
    }

    func claim(_ query: ClaimQuery, from peer: PeerIdentity) async -> ClaimAnswers {
        await claims.claim(query, from: peer.name)
    }

    func refresh(_ refresh: ClaimRefresh, from peer: PeerIdentity) { claims.refresh(refresh, from: peer.name) }
    func release(_ releases: ClaimReleases, from peer: PeerIdentity) { claims.release(releases, from: peer.name) }
    func certificate(_ query: CertificateQuery, from peer: PeerIdentity) async -> CertificateAnswer { .keyless }
    func ledger(_ query: LedgerQuery, from peer: PeerIdentity) async -> LedgerAnswer { .voters([]) }

    func drain(_ reason: String, for peer: PeerIdentity) {
        isEnding.withLock { $0 = true }
        admission.close()
    }

    func resume(_ reason: String, for peer: PeerIdentity) {
        isEnding.withLock { $0 = false }
        admission.open()
    }
}

// MARK: Stages

extension NodeLife {
    @concurrent func perform(_ shard: ShippedRequest, events: EventQueue) async -> ShardOutcome {
        var layers: [StageIndex: LayerID?] = [:]
        var outcomes: [StageOutcome] = []
        for order in [shard] + shard.following {
            let outcome = await perform(alone: order.filled(by: layers), events)
            outcomes.append(outcome)
            guard case .made(let result) = outcome else { break }
            layers[order.order.stage] = .some(result.layer)
            if outcomes.count <= shard.following.count { events.add(result) }
        }
        return ShardOutcome(outcomes)
    }

    private func perform(alone order: ShippedRequest, _ events: EventQueue) async -> StageOutcome {
        let name = "\(order.order.title)"
        node.mesh.world.require(order.nameProblem == nil, "\(name) came to \(node.name) under a wrong name")
        node.mesh.platforms?.check(order.order, on: node.name.text, node.mesh.world)
        guard let call = IncomingCall.current else { return .refused(reason: "\(name) was ordered by nobody") }
        return await lasting.perform(order, for: call, events) { await self.perform(order, $0) }
    }

    private func perform(_ order: ShippedRequest, _ voice: StageLogBroadcaster) async -> StageOutcome {
        let (title, world) = (order.order.title, node.mesh.world)
        guard !node.disk.isFull else { return .refused(reason: "\(node.name) has no room") }
        guard !isEnding.withLock({ $0 }) else { return .refused(reason: "\(node.name) takes no more work") }
        if let fault = health.history.fault { return .refused(reason: fault) }
        guard let want = order.want else { return await make(order, voice) }
        do {
            return try await claims.outcome(of: want, voice) { holder in
                world.say("\(title) waits at \(node.name) for \(holder ?? "its home")")
            } take: { holder in
                try await result(of: holder, order, voice).map { .made($0) }
            } build: {
                await make(order, voice)
            }
        } catch { return .stopped }
    }

    /// What another build had made at a node.
    private func result(of holder: String, _ shipped: ShippedRequest, _ voice: StageLogBroadcaster) async throws
        -> StageResult?
    {
        let order = shipped.order
        guard let digest = order.digest else { return nil }
        let step =
            holder == node.name.text
            ? node.disk.remembered([digest])[digest]
            : await claims.remembered(digest, of: shipped.partition, at: holder)
        guard let step, order.accepts(step) else { return nil }
        voice.begin()
        if let layer = step.layer, try await !maker.layers.bring(layer.diffID, hints: [holder]) { return nil }
        node.disk.remember(step, as: digest)
        node.mesh.world.say("\(node.name) takes \(order.title) of \(holder)")
        return StageResult(layer: step.layer, pulledFrom: nil, duration: .zero)
    }

    private func make(_ order: ShippedRequest, _ voice: StageLogBroadcaster) async -> StageOutcome {
        let trials = health.history
        do {
            node.mesh.slotRules?.enqueue(order.order, at: node)
            let result = try await admission.run(order.build, isFinal: order.order.isFinal, voice: voice) {
                node.mesh.slotRules?.start(order.order, at: node)
                defer { node.mesh.slotRules?.freeSlot(at: node) }
                voice.begin()
                try node.requireWorkingHost()
                let start = node.mesh.starts.begin(order, at: self)
                var isMade = false
                defer { node.mesh.starts.end(start, isMade: isMade) }
                let hints = Dictionary(order.layers.map { ($0.diffID, $0.holders) }) { one, _ in one }
                let result = try await maker.make(order.order, hints: hints)
                isMade = true
                return result
            }
            return result.map { .made($0) } ?? .refused(reason: "\(node.name) takes no more work")
        } catch is StageRecalled {
            node.mesh.world.say("\(node.name) gives back \(order.order.title)")
            return .recalled
        } catch is CancellationError {
            return .stopped
        } catch {
            if let fault = await health.fault(since: trials) { return .refused(reason: fault) }
            return .failed(message: "\(error)", isRetryable: error is any RetryableFailure)
        }
    }
}
