// Gets the result of one accepted build request on a node.
import BlobStore
import Claims
import Digests
import Executor
import Linux
import Logging
import MeshProtocol
import NodeState
import RemoteCaching
import Reports
import Solver
import Stages

/// `StageBuilder` looks a step up in the caches, and builds it on a miss. If the step has a claim, it does both under
/// it, so equal steps of other builds wait for one result. A step that fails on an unhealthy host is refused, so another
/// node gets it.
struct StageBuilder {
    let node: String
    let hasSlots: Bool
    let store: Store
    let runner: NodeRunner
    let inputs: NodeInputs
    let memoryAdmission: MemoryAdmission
    let drainState: DrainState
    let health: NodeHealth
    let surroundings: NodeHost.Surroundings
    let work: WorkCounts
    let logger: Logger
    private let gitIDs = VerifiedGitIDs()

    /// Runs a request that no running stage covers.
    func perform(_ order: ShippedRequest, _ policy: StepPolicy, _ voice: StageLogBroadcaster) async -> StageOutcome {
        // A stage whose output outruns its client waits here. It reports on a thread of its own.
        let report: @Sendable (BuildEvent) -> Void = { event in
            if case .stageOutput = event { while voice.isFull, !Task.isCancelled { BlockingThreads.pause() } }
            voice.add(event)
        }
        if let evictor = store.evictor, await !evictor.waitForReserve() {
            if Task.isCancelled { return .stopped }
            return .refused(reason: "\(node) has less than \(evictor.reserve) bytes of free disk space")
        }
        guard !drainState.isDraining else { return .refused(reason: "\(node) is draining") }
        guard hasSlots else { return .refused(reason: "\(node) has no slots") }
        if let fault = health.history.fault { return .refused(reason: "\(node) is unhealthy: \(fault)") }
        let runner = runner.taking(
            ShippedInputs(order, store: store, gitIDs: gitIDs, voice: voice), under: policy,
            scope: surroundings.scope(order.partition))
        let cache = await runner.cache(for: order.order)
        let peers = surroundings.claims.map {
            PeerSteps(
                ownName: node, surroundings: surroundings, store: store, inputs: inputs, claims: $0, shipped: order,
                voice: voice, holder: cache.holder)
        }
        cache.add(peers, order.order.skipsRemoteCache ? nil : surroundings.remoteCache?.source())
        if order.order.hasCacheImports {
            cache.add(ImportedSteps(store: store, verdicts: surroundings.verdicts, shipped: order, voice: voice))
        }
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
                noteWaiting(order.order, for: $0, voice)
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

    private func noteWaiting(_ order: ExecRequest, for node: String?, _ voice: StageLogBroadcaster) {
        logger.info("stage waiting for another build", metadata: ["stage": "\(order.title)", "peer": "\(node ?? "")"])
        guard let node else { return }
        voice.add(.detail("\(order.title) is being built on \(node) for another build"))
    }

    private func make(
        _ order: ShippedRequest, _ policy: StepPolicy, _ voice: StageLogBroadcaster,
        _ execute: @Sendable () async throws -> StageResult
    ) async -> StageOutcome {
        let title = "\(order.order.title)"
        let trials = health.history
        do {
            let share = surroundings.share(order.buildClass)
            let result = try await memoryAdmission.run(order, share: share, policy.limits, voice) {
                try surroundings.confirm(policy, of: order.buildClass)
                logger.info("stage started", metadata: ["stage": "\(title)", "build": "\(order.build)"])
                voice.begin()
                return try await DiskShortage.guarding(store, node: node, execute)
            }
            guard let result else { return .refused(reason: "\(node) is draining") }
            logger.info("stage built", metadata: ["stage": "\(title)", "took": "\(result.duration)"])
            if order.order.introspection != .stage { work.made(in: result.duration) }
            return .made(result)
        } catch {
            if let outcome = StageOutcome(interruptionOf: title, error, on: node, logger) { return outcome }
            guard (error as? TransientStageError)?.cause != .base, let fault = await health.fault(since: trials) else {
                return StageOutcome(failureOf: title, error, logger)
            }
            logger.warning("stage could not run", metadata: ["stage": "\(title)", "reason": "\(error)"])
            let reason = "\(node) is unhealthy: \(fault)"
            voice.add(.warning("\(title): \(reason)"))
            return .refused(reason: reason)
        }
    }
}

extension StageOutcome {
    /// Returns nil for an error that may come from a broken host.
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

    /// Describes a step that failed on a healthy host.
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

private struct ClassChanged: Error {}

extension NodeHost.Surroundings {
    /// A step must not start with the isolation that its class had when it was queued.
    fileprivate func confirm(_ queued: StepPolicy, of buildClass: String) throws {
        guard policy(buildClass)?.isolation == queued.isolation else { throw ClassChanged() }
    }
}
