// The stages that a node makes: for whom, whether it or another has the result already, and what came of each.
import BlobExchange
import BlobStore
import Claims
import Digests
import Executor
import Images
import Linux
import Logging
package import MeshProtocol
import NodeState
import RPC
import RemoteCaching
import Reports
import Solver
import Stages
import Synchronization
import Transport

extension NodeHost {
    @concurrent package func perform(_ shard: ShippedOrder, events: EventQueue) async -> ShardOutcome {
        var layers: [StageIndex: LayerID?] = [:]
        var taints: [StageIndex: StepTaint] = [:]
        var outcomes: [StageOutcome] = []
        let client = IncomingCall.current?.peer.name ?? ""
        guard let orders = requests.complete(shard, from: client) else {
            return ShardOutcome([.unsupplied(message: "\(facts.name) no longer knows the layers of an earlier request")]
            )
        }
        if orders.count > 1 { logger.info("received a batch of stages", metadata: ["count": "\(orders.count)"]) }
        for order in orders {
            var filled = order.order.filled(by: layers)
            if filled.introspection != nil { filled.terminal = { try await events.askTerminal($0) } }
            let inputs = order.order.awaited.compactMap { taints[$0.maker] }
            guard let peer = IncomingCall.current?.peer,
                let order = order.replacing(filled).scopingGroups(to: client).admitted(for: peer, after: inputs)
            else {
                outcomes.append(surroundings.refusal(of: order, on: facts.name))
                break
            }
            if let missing = UnmadeLayer(order.order) {
                outcomes.append(.failed(message: "\(missing)", isRetryable: false))
                break
            }
            let outcome = ReceivedRequests.outcome(await perform(alone: order, events), of: order, in: shard, store)
            work.note(outcome)
            outcomes.append(outcome)
            guard case .made(let result) = outcome else { break }
            layers[order.order.stage] = .some(result.layer)
            taints[order.order.stage] = result.record?.taint ?? StepTaint()
            gate.access.reader(for: peer)?.grant([result.layer?.diffID].compactMap(\.self))
            noteUse([], [result.layer].compactMap(\.self), order.partition)
            // The answer comes with the last one; others may go on with this one before.
            if outcomes.count <= shard.following.count { events.add(result) }
        }
        return ShardOutcome(outcomes)
    }

    private func perform(alone order: ShippedOrder, _ events: EventQueue) async -> StageOutcome {
        for layer in order.layers { layers.note(layer.holders, have: layer.diffID) }
        guard let call = IncomingCall.current, let policy = surroundings.policy(for: order) else {
            return surroundings.refusal(of: order, on: facts.name)
        }
        if let problem = order.nameProblem {
            logger.warning(
                "build request does not match its digest",
                metadata: ["peer": "\(call.peer.name)", "stage": "\(order.order.title)", "reason": "\(problem)"])
            return .failed(message: "\(facts.name) rejected \(order.order.title): \(problem)", isRetryable: false)
        }
        if let refusal = facts.refusal(of: order.order, logger) { return refusal }
        if let reader = gate.access.reader(for: call.peer),
            let input = await store.pins.serving(call, { await self.gate.unreadableInput(of: order, for: reader) })
        {
            return .unsupplied(message: "\(facts.name) has no \(input) that this job's scope may read")
        }
        temporaries.renew(for: order, by: call)
        noteUse(of: order)
        return await lasting.perform(order, for: call, events) { voice in
            await self.store.pins.serving(order, of: call) { await self.perform(order, policy, voice) }
        }
    }

    /// What is not going on already.
    private func perform(_ order: ShippedOrder, _ policy: StepPolicy, _ voice: StageLogBroadcaster) async -> StageOutcome {
        // A stage that says more than its watcher hears waits for it; it reports on a thread of its own.
        let report: @Sendable (BuildEvent) -> Void = { event in
            if case .stageOutput = event { while voice.isFull, !Task.isCancelled { BlockingThreads.pause() } }
            voice.add(event)
        }
        if let evictor = store.evictor, await !evictor.waitForReserve() {
            if Task.isCancelled { return .stopped }
            return .refused(reason: "\(facts.name) has less than \(evictor.reserve) bytes of free disk space")
        }
        guard !isDraining.withLock({ $0 }) else { return .refused(reason: "\(facts.name) is draining") }
        guard facts.slots > 0 else { return .refused(reason: "\(facts.name) has no slots") }
        if let fault = health.history.fault { return .refused(reason: "\(facts.name) is unhealthy: \(fault)") }
        let runner = runner.taking(
            ShippedInputs(order, store: store, gitIDs: gitIDs, voice: voice), under: policy,
            scope: surroundings.scope(order.partition))
        let cache = await runner.cache(for: order.order)
        let peers = PeerSteps(host: self, shipped: order, voice: voice, holder: cache.holder)
        cache.add(peers, order.order.skipsRemoteCache ? nil : surroundings.remoteCache?.source())
        if order.order.hasCacheImports { cache.add(ImportedSteps(host: self, shipped: order, voice: voice)) }
        func cached(at producer: String? = nil) async -> StageOutcome? {
            if let producer { peers?.follow(producer) }
            guard let result = await runner.cached(cache) else { return nil }
            logger.info("stage already built for another build", metadata: ["stage": "\(order.order.title)"])
            return .made(result)
        }
        func cachedOrMade() async -> StageOutcome {
            let outcome = try? await runner.singleFlight(cache) {
                if let outcome = await cached() { return outcome }
                return await make(order, policy, voice) { try await runner.execute(order.order, cache, report: report) }
            }
            return outcome ?? .stopped
        }
        guard let claims = surroundings.claims, let want = order.want else { return await cachedOrMade() }
        do {
            return try await claims.outcome(of: want, voice) {
                self.noteWaiting(order.order, for: $0, voice)
            } take: {
                await cached(at: $0)
            } build: {
                await cachedOrMade()
            }
        } catch {
            logger.info("queued stage stopped", metadata: ["stage": "\(order.order.title)"])
            return .stopped
        }
    }

    private func make(
        _ order: ShippedOrder, _ policy: StepPolicy, _ voice: StageLogBroadcaster,
        _ execute: @Sendable () async throws -> StageResult
    ) async -> StageOutcome {
        let (title, trials) = ("\(order.order.title)", health.history)
        do {
            let share = surroundings.share(order.buildClass)
            let result = try await memoryAdmission.run(order, share: share, policy.limits, voice) {
                try surroundings.confirm(policy, of: order.buildClass)
                logger.info("stage started", metadata: ["stage": "\(title)", "build": "\(order.build)"])
                voice.begin()
                return try await DiskShortage.guarding(store, node: facts.name, execute)
            }
            guard let result else { return .refused(reason: "\(facts.name) is draining") }
            logger.info("stage built", metadata: ["stage": "\(title)", "took": "\(result.duration)"])
            if order.order.introspection != .stage { work.made(in: result.duration) }
            return .made(result)
        } catch {
            if let outcome = StageOutcome(interruptionOf: title, error, on: facts.name, logger) { return outcome }
            guard (error as? TransientStageError)?.cause != .base, let fault = await health.fault(since: trials) else {
                return StageOutcome(failureOf: title, error, logger)
            }
            logger.warning("stage could not run", metadata: ["stage": "\(title)", "reason": "\(error)"])
            let reason = "\(facts.name) is unhealthy: \(fault)"
            voice.add(.warning("\(title): \(reason)"))
            return .refused(reason: reason)
        }
    }
}

extension StageOutcome {
    /// Nil for an error that may come from a broken host.
    fileprivate init?(interruptionOf title: String, _ error: any Error, on node: String, _ logger: Logger) {
        switch error {
        case is CancellationError:
            logger.info("stage stopped", metadata: ["stage": "\(title)"])
            self = .stopped
        case is StageRecalled:
            logger.info("queued stage recalled", metadata: ["stage": "\(title)"])
            self = .recalled
        case is ClassChanged: self = .refused(reason: "the step's class has changed on \(node)")
        case is CacheMountUnavailable: self = .lacksCache(message: "on \(node), \(error)")
        case let small as NodeTooSmall:
            logger.info("stage failed", metadata: ["stage": "\(title)", "reason": "\(small)"])
            self = .outOfMemory(message: "\(small)", memory: small.memory)
        default: return nil
        }
    }

    /// Of a step that failed on a healthy host.
    fileprivate init(failureOf title: String, _ error: any Error, _ logger: Logger) {
        guard let trouble = error as? TransientStageError else {
            logger.info("stage failed", metadata: ["stage": "\(title)", "reason": "\(error)"])
            self = .failed(message: "\(error)", isRetryable: error is any RetryableFailure)
            return
        }
        logger.warning("stage could not run", metadata: ["stage": "\(title)", "reason": "\(trouble)"])
        self =
            trouble.cause == .base
            ? .unsupplied(message: "\(trouble)") : .failed(message: "\(trouble)", isRetryable: true)
    }
}

extension NodeHost.Facts {
    /// Nil if the node can run the step's programs.
    fileprivate func refusal(of order: ExecRequest, _ logger: Logger) -> StageOutcome? {
        guard let platform = order.programPlatform, platforms.mode(for: platform) == nil else { return nil }
        logger.info(
            "refused a stage for another platform", metadata: ["stage": "\(order.title)", "platform": "\(platform)"])
        return .refused(reason: "\(name) is a \(platforms.host) node and does not emulate \(platform)")
    }
}

private struct ClassChanged: Error {}

extension NodeHost.Surroundings {
    /// Nil for a class that may build nothing here.
    func policy(for order: ShippedOrder) -> StepPolicy? { policy(order.buildClass)?.forRequest(mirrors: order.mirrors) }

    fileprivate func refusal(of order: ShippedOrder, on node: String) -> StageOutcome {
        refusals.note(
            .rights, of: IncomingCall.current?.peer.name ?? node, "build request for class `\(order.partition)`")
        return .refused(reason: "\(node) does not allow this client to build as class `\(order.partition)`")
    }

    /// A step must not start with the isolation that its class had when it was queued.
    fileprivate func confirm(_ queued: StepPolicy, of buildClass: String) throws {
        guard policy(buildClass)?.isolation == queued.isolation else { throw ClassChanged() }
    }
}
