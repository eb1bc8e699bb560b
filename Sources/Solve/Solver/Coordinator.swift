// The actor that drives one build: it feeds the machine with what happened and carries out what it answers.
import Digests
import Reports
package import Scheduling
import Stages
import Synchronization
import Tasks

/// The actor drives one build. It feeds events to `BuildMachine` one at a time, and carries out the resulting effects
/// in their order. All its tasks end before `run` returns.
package actor Coordinator {
    /// The interval between checks for stages that wait or take too long.
    private static let tickInterval = Duration.milliseconds(250)
    /// Before a job is tried again: what it missed may have gone with a node of which the coordinator has yet to hear.
    static let retryPause = Duration.seconds(3)

    /// Questions to the world at once: each may hold a connection, or the files of a context, open.
    private static let questionsMax = 64

    private(set) var machine: BuildMachine
    let world: World
    private let inbox: AsyncStream<BuildMachine.Event>
    private nonisolated let sender: AsyncStream<BuildMachine.Event>.Continuation
    private(set) var nodes: [Scheduler.NodeID: NodeArrival] = [:]
    private var running = RunningJobs()
    private var moves = StageMoves()
    private let isVerified: Bool
    /// The stages that `verify` rebuilds and compares. It stays empty unless `isVerified`.
    private(set) var made: [StageIndex: BuiltStage] = [:]
    /// Questions that are asked when another is answered, in order.
    private var questions: ArraySlice<BuildMachine.Effect> = []
    private var questionsUnderWay = 0
    /// Of a dry run, whose result must not depend on which answer is faster.
    private let orderedAnswers: OrderedAnswers?

    /// - Parameter isVerified: `verify` is called afterwards.
    package init(_ request: BuildRequest, world: World, isVerified: Bool = false) {
        self.world = world
        self.isVerified = isVerified
        orderedAnswers = request.mode.isPlan ? OrderedAnswers() : nil
        machine = BuildMachine(
            request, nodes: world.nodes.first, hasFixedNodes: world.nodes.changes == nil, now: world.now())
        for node in world.nodes.first { nodes[node.id] = node }
        // Never longer than the number of effects under way, each of which sends one event, and of calls of `stop`.
        (inbox, sender) = AsyncStream.makeStream(bufferingPolicy: .unbounded)
    }

    /// Stops the build: what runs is ended, and `run` returns with the reason.
    package nonisolated func stop(_ reason: Scheduler.StopReason) {
        sender.yield(.cancelled(reason))
    }

    /// Builds. Called once; returns when nothing of the build runs any more.
    package func run() async -> BuildOutcome {
        await withDiscardingTaskGroup(returning: BuildOutcome.self) { group in
            watchNodes(in: &group)
            defer {
                world.nodes.noteDemand?(Scheduler.Demand())
                moves.releaseAll()
            }
            if let outcome = perform(machine.start(), in: &group) { return outcome }
            for await event in inbox {
                // Another stage's failure must not end the shell.
                if let terminal = world.terminal { await terminal.waitUntilFree() }
                let event = running.corrected(event)
                note(event, in: &group)
                if let outcome = perform(step(event), in: &group) {
                    // Questions may be under way that nobody waits for any more.
                    group.cancelAll()
                    return outcome
                }
            }
            return abandoned()
        }
    }

    /// The caller's task was cancelled: the stream ends at once, and so does everything in the group.
    private func abandoned() -> BuildOutcome {
        for effect in machine.step(.cancelled(.shutdown), now: world.now()) {
            if case .end(let outcome) = effect { return outcome }
        }
        let outcome = machine.outcome()
        return BuildOutcome(
            records: outcome.records, missing: outcome.missing,
            failure: outcome.failure ?? Scheduler.StopReason.shutdown.message, durations: outcome.durations,
            mustPlanAgain: false, images: outcome.images)
    }

    /// Hears of nodes, and of time where work may move between them.
    private func watchNodes(in group: inout DiscardingTaskGroup) {
        guard let changes = world.nodes.changes else { return }
        group.addTask { [sender] in
            for await change in changes {
                switch change {
                case .joined(let node): sender.yield(.nodeJoined(node))
                case .handedOver(let node, let successor): sender.yield(.handedOver(node, to: successor))
                case .offered(let offer): sender.yield(.offered(offer))
                case .left(let node, let departure, let reason):
                    sender.yield(.nodeLeft(node, departure, reason: reason))
                }
            }
        }
        group.addTask { [sleep = world.nodes.sleep, sender] in
            while !Task.isCancelled, (try? await sleep(Self.tickInterval)) != nil { sender.yield(.tick) }
        }
    }

    /// Carries out effects in their order; answers the outcome when the build is over.
    private func perform(
        _ effects: [BuildMachine.Effect], in group: inout DiscardingTaskGroup
    ) -> BuildOutcome? {
        for effect in effects {
            switch effect {
            case .report(let event): world.report(event)
            case .stop(let job): running.stop(job)
            case .recall(let job): running.recall(job, in: &group)
            case .run(let jobs, let orders): run(jobs, orders, in: &group)
            case .rerunWriters(let image, let caches): world.rerunWriters(image, caches)
            case .relocate(let job, let order):
                let reason = CacheMountUnavailable("its node does not have what earlier steps wrote to a cache mount")
                start([job], in: &group) { _ in throw await self.located(reason, order) }
            case .publish(let job, var order):
                world.willBuild(order.stage)
                let check = machine.commitCheck(of: order.stage)
                order.isCurrent = { [world] in await check.isCurrent(at: $0, by: world.frontend) }
                order.isAncestor = world.ancestry.isAncestor
                start([job], in: &group) { [world, order] end in
                    end(.published(job, try await world.repo.publish(order)))
                }
            case .assemble(let job, let order):
                start([job], in: &group) { [world] in $0(.assembled(job, try await world.receiver.assemble(order))) }
            case .end(let outcome): return outcome
            case .list, .expand, .expandEarly, .remember, .findCaches, .describe, .inspect, .adopt, .verify,
                .checkAncestry, .index, .keep, .deliver, .deliverImages, .rejectBroken:
                questions.append(effect)
                ask(in: &group)
            }
        }
        return nil
    }

    // MARK: Questions

    /// Asks the world as much as it may be asked at once; each question is answered with one event.
    private func ask(in group: inout DiscardingTaskGroup) {
        while questionsUnderWay < Self.questionsMax, let question = questions.popFirst() {
            questionsUnderWay += 1
            let place = orderedAnswers?.nextPlace() ?? 0
            group.addTask { [world, nodes, sender, ordered = orderedAnswers] in
                let answer = await world.answer(question, nodes)
                guard let ordered else { return _ = sender.yield(answer) }
                ordered.put(answer, at: place) { sender.yield($0) }
            }
        }
    }

    /// What an event says about the work that it ends.
    private func note(_ event: BuildMachine.Event, in group: inout DiscardingTaskGroup) {
        if event.isAnswer {
            questionsUnderWay -= 1
            ask(in: &group)
        }
        switch event {
        // The build begins, or starts over.
        case .listed: made = [:]
        case .ran(let job, let result):
            if let order = running.order(of: job) {
                let name = nodes[job.node]?.name ?? ""
                made[order.stage] = BuiltStage(order: order, node: job.node, nodeName: name, result: result)
            }
        case .nodeJoined(let node): nodes[node.id] = node
        case .nodeLeft(let node, .lost, _): nodes[node] = nil
        // A draining node is still asked for its cached steps.
        case .nodeLeft(let node, .draining, _): nodes[node]?.capacity.run = 0
        default: break
        }
        running.note(event)
    }

    // MARK: Jobs

    /// The demand is updated before an offer is answered, so that a declined offer is not repeated.
    private func step(_ event: BuildMachine.Event) -> [BuildMachine.Effect] {
        let effects = machine.step(event, now: world.now())
        switch event {
        case .tick, .offered: world.nodes.noteDemand?(machine.scheduler.demand(of: BuildMachine.build))
        default: break
        }
        moves.note(event, effects)
        return effects
    }

    private func run(_ jobs: [BuildMachine.Job], _ orders: [ExecRequest], in group: inout DiscardingTaskGroup) {
        guard let node = nodes[jobs[0].node] else {
            sender.yield(.jobFailed(jobs[0], message: "its node was lost", .retryable))
            return
        }
        for order in orders { world.willBuild(order.stage) }
        if isVerified { running.keep(orders, of: jobs) }
        let purpose = machine.request.introspection
        start(jobs, in: &group) { [report = world.report, terminal = world.terminal, sender] end in
            do {
                try await node.perform(orders, introspecting: purpose, on: terminal, report: report) { progress in
                    switch progress {
                    case .inputTransfer(let isUnderWay): sender.yield(.supply(jobs[0], isUnderWay: isUnderWay))
                    case .began(let title):
                        sender.yield(.began(jobs[0]))
                        report(.stageStarted(title))
                    case .waiting(let number, let wait, let recall):
                        sender.yield(.waiting(jobs[number], wait, recall: recall))
                    case .made(let number, let result):
                        // A shard that begins with a cache hit has begun, too.
                        if number == 0, result.isCached { sender.yield(.began(jobs[0])) }
                        end(.ran(jobs[number], result))
                    }
                }
            } catch let reason as CacheMountUnavailable { throw await self.located(reason, orders[0]) }
        }
    }

    /// Asks all nodes for the writes that the step needs. Only the first step of a shard needs any.
    private func located(_ reason: CacheMountUnavailable, _ order: ExecRequest) async -> LocatedCacheMounts {
        let reports = await world.caches(CacheMountQuery(refreshing: order.cacheNeeds), Array(nodes.values))
        return LocatedCacheMounts(description: reason.description, reports: reports)
    }

    /// Runs jobs, one after the other, that the machine can stop; the end of each, whatever it is, becomes an event.
    ///
    /// - Parameter work: says the end of each job that has a result, in their order.
    private func start(
        _ jobs: [BuildMachine.Job], in group: inout DiscardingTaskGroup,
        _ work: @escaping @Sendable (@escaping @Sendable (BuildMachine.Event) -> Void) async throws -> Void
    ) {
        let stopper = running.add(jobs)
        group.addTask { [sleep = world.nodes.sleep, sender] in
            let ended = Atomic(0)
            let result = await stopper.run {
                do {
                    try await work { event in
                        ended.add(1, ordering: .relaxed)
                        sender.yield(event)
                    }
                } catch let failure as any RetryableFailure {
                    try await sleep(Self.retryPause)
                    throw failure
                }
            }
            guard case .failure(let error) = result else { return }
            // What a job that was stopped says about its end is a consequence of the stop.
            let count = ended.load(ordering: .relaxed)
            var end = end(error, isStopped: stopper.isStopped)
            // A shard that was begun can't be given back as a whole.
            if end == .refused, count > 0 { end = .retryable }
            sender.yield(.jobFailed(jobs[min(count, jobs.count - 1)], message: Self.message(of: error), end))
        }
    }
}

private struct LocatedCacheMounts: Error, CustomStringConvertible {
    let description: String
    let reports: [Scheduler.NodeID: CacheMountReport]
}

private func end(_ error: any Error, isStopped: Bool) -> BuildMachine.JobEnd {
    if isStopped || error is StageRecalled { return .stopped }
    if let located = error as? LocatedCacheMounts { return .lacksCache(located.reports) }
    if error is any RefusedRequest { return .refused }
    if let small = error as? NodeTooSmall { return .outOfMemory(small.memory) }
    if let missed = error as? any MissedLayer { return .missed(missed.layer) }
    return error is any RetryableFailure ? .retryable : .failed
}
