// Decides everything in a build: what is named, reused, run, published, and when it ends. Does nothing itself.
import Digests
import Reports
package import Scheduling
import Stages

/// The state of a build: a value that is told what happened and answers what to do.
///
/// An image is opened when the images that it depends on are done, and its frontend then gives its stages, in one or more
/// expansions. Every stage is settled once: reused, followed (the same key is being built for another image), or built. A
/// key has one content in a build, and nothing is built on a publication that was not found to be there. What is built on
/// a stage that is still being published is built again when other files win than those. Steps of an unstaged image may run
/// before it is opened in this sense: `EarlyStart`.
///
/// After `end` nothing is answered any more. After a failure or a stop nothing new is asked for, unless the build starts
/// over.
package struct BuildMachine: Sendable {
    enum Phase: Equatable, Sendable {
        case building
        /// Failed or stopped: what runs is waited for.
        case stopping
        /// All is built, the last tags are being written.
        case keeping
        case delivering
        case retrying(Retry)
        case over
    }

    static let build = Scheduler.BuildID(0)

    /// All that outlives a round; every other field starts anew.
    var carryover: Carryover
    var scheduler = Scheduler()
    var repos = RepoKnowledge()
    var images: [ImageState]
    var vertices = VertexTable()
    var queueTimes = QueueTimes()
    /// Who makes each key in this build; others with the same key follow.
    var makers: [StageKey: StageIndex] = [:]
    /// Who waits for a publication of this build, by its maker.
    var followers: [StageIndex: [StageIndex]] = [:]
    /// The result of each step that this build has found or built. All its images use that one.
    var results: [StageKey: (layer: LayerID?, record: StepRecord?)] = [:]
    /// On which nodes the layers lie that no repo has.
    var places = LayerPlaces()
    var nodeNames: [Scheduler.NodeID: String] = [:]
    /// Where stages go when nothing else decides: the same stage to the same node, in every build.
    var homes = StageHomes()
    /// Jobs without an end; what is heard of others comes too late.
    var running: Set<Job> = []
    /// Of these, the ones on files that count no more: whatever comes of them is dropped.
    var outdated: Set<Job> = []
    /// Early steps that failed, and whose jobs stay in `running` for now.
    var postponedFailures: [(job: Job, message: String)] = []
    /// By image, what lies below each stage; empty while nobody asked.
    var grounds: [Int: [InputLayers]] = [:]
    /// By the job before it, the next one of a shard: its node goes on with it by itself.
    var upNext: [Job: Job] = [:]
    /// Why the latest try of a vertex came to nothing.
    var troubles: [Scheduler.StageIndex: String] = [:]
    /// The set has the capabilities of each node that has taken work.
    var seenCapabilities: Set<Capabilities> = []
    var platforms: PlatformTable
    /// Why a stage that was just planned will never run.
    var platformFailure: String?
    /// Since when stages are ready and no node takes them; nil while one does.
    var idle: (since: Scheduler.Moment, isReported: Bool)?
    var misses = LayerMisses()
    /// What is gone in a way that only a new plan can mend.
    var lostForGood = ""
    /// It ended because of that.
    var mustPlanAgain = false
    /// Stages that failed or can't be made because one did: who has their key fails, too.
    var lost: Set<StageIndex> = []
    var durations: ExpectedDurations
    /// Of each image, nanoseconds that are likely to pass after it; empty while nobody asked.
    var expectedAfterImages: [Int64] = []
    /// Images that are being opened or built, and indexes and aliases of cache writes that are under way.
    var openCount = 0
    var now: Scheduler.Moment
    var failure: String?
    var phase = Phase.building
    /// It was stopped from outside, and does not start over.
    var isCancelled = false
    /// Questions without an answer.
    var openQuestions = 0

    var request: BuildRequest { carryover.request }

    /// Tries of a stage that fails through no fault of its own.
    package static let attemptsMax = 4

    /// The node of the coordinator's own process, where stages are published.
    package static let ownNode = Scheduler.NodeID(0)

    package init(_ request: BuildRequest, nodes: [NodeArrival], hasFixedNodes: Bool = false, now: Scheduler.Moment) {
        self.init(
            Carryover(request, nodes: nodes, hasFixedNodes: hasFixedNodes, startedAt: now), nodes: nodes, now: now)
        // That of `start`; `step` counts all others.
        openQuestions = 1
    }

    /// One round.
    init(_ carryover: Carryover, nodes: [NodeArrival], now: Scheduler.Moment) {
        let request = carryover.request
        self.carryover = carryover
        platforms = PlatformTable(client: nodes.clientPlatform)
        self.now = now
        durations = ExpectedDurations(request)
        images = request.targets.enumerated().map { ImageState(number: $0, target: $1) }
        for (index, target) in request.targets.enumerated() {
            for dependency in target.needs { images[dependency].dependents.append(index) }
        }
        let limits = Scheduler.BuildLimits(
            keepGoing: request.keepsGoing, tasksPerNode: request.tasksLimit, attempts: Self.attemptsMax)
        for node in nodes { _ = join(node) }
        _ = scheduler.step(.buildAdded(Self.build, limits), now: now)
    }

    package func start() -> [Effect] { [.list] }

    package mutating func step(_ event: Event, now: Scheduler.Moment) -> [Effect] {
        self.now = now
        carryover.noteNodes(event)
        if event.isAnswer { openQuestions -= 1 }
        if case .cancelled = event { isCancelled = true }
        var effects = decide(event)
        if let platformFailure, phase == .building { effects += fail(platformFailure) }
        effects += reportPostponedFailures()
        openQuestions += effects.count(where: \.isQuestion)
        return effects
    }

    private mutating func decide(_ event: Event) -> [Effect] {
        switch (phase, event) {
        case (.over, _): return []
        case (.keeping, _), (.delivering, _): return closingStep(event)
        case (.retrying(let retry), _): return retryingStep(event, retry)
        case (_, .ran(let job, let result)): return ran(job, result)
        case (_, .published(let job, let outcome)): return published(job, outcome)
        case (_, .assembled(let job, let image)): return assembled(job, image)
        case (_, .jobFailed(let job, let message, .failed)) where postponesFailure(of: job):
            postponedFailures.append((job, message))
            return []
        case (_, .jobFailed(let job, let message, let end)): return jobFailed(job, message, end)
        case (_, .began(let job)): return began(job)
        case (_, .supply(let job, let isUnderWay)): return supply(job, isUnderWay)
        case (_, .waiting(let job, let wait, _)):
            return running.contains(job) ? schedule(.waiting(Self.build, job.node, job.attempt, wait)) : []
        case (_, .offered(let offer)): return schedule(.offered(Self.build, offer.node))
        case (_, .nodeJoined(let node)): return join(node)
        case (_, .nodeLeft(let node, let departure, let reason)): return leave(node, departure, reason)
        case (_, .handedOver(let node, let successor)): return handOver(node, to: successor)
        case (_, .tick): return tick()
        // Also of a build that waits to be planned again.
        case (_, .cancelled(let reason)): return stop(reason)
        // What was asked before the stop may be answered or fail after it.
        case (.stopping, _): return []
        case (.building, _): return answered(event)
        }
    }

    /// An answer of the world to a question.
    private mutating func answered(_ event: Event) -> [Effect] {
        switch event {
        case .listed(let tags, let secondary):
            let clock = carryover.unixMilliseconds(at: now)
            repos.listings = ([tags] + secondary).map { TagListing($0, now: clock) }
            return repos.clockWarnings(for: request) + openFirst()
        case .expanded(let image, let expansion): return expanded(image, expansion)
        case .expandedEarly(let image, let steps): return expandedEarly(image, steps)
        case .remembered(let image, let steps): return remembered(image, steps)
        case .cachesFound(let image, let query, let reports): return cachesFound(image, query, reports)
        case .described(let id, let published): return described(id, published)
        case .adopted(let id, let published): return adopted(id, published)
        case .verified(let key, let isCurrent): return verified(key, isCurrent)
        case .ancestryChecked(let question, let isAncestor): return ancestryChecked(question, isAncestor)
        case .imageFailed(let image, let message): return imageFailed(image, message)
        case .indexed(let image, let outcome): return indexed(image, outcome)
        case .indexFailed(let image, let message): return indexFailed(image, message)
        case .failed(let message): return fail(message)
        case .ran, .published, .began, .supply, .offered, .jobFailed, .nodeJoined, .nodeLeft, .handedOver, .tick,
            .waiting, .assembled, .cancelled, .kept, .delivered, .layerLost, .writesLost, .rejected, .rejectionFailed:
            return []
        }
    }

    // MARK: The scheduler

    /// Hands an event to the scheduler and turns its effects into ours.
    mutating func schedule(_ event: Scheduler.Event) -> [Effect] {
        var effects: [Effect] = []
        var broken: [Job] = []
        var lost: [Scheduler.StageIndex] = []
        queueTimes.note(event, next: vertices.next, at: now)
        for effect in scheduler.step(event, now: now) {
            switch effect {
            case .assign(_, let shard, let node, let attempt):
                let jobs = shard.map { Job(vertex: $0, node: node, attempt: attempt, round: carryover.round) }
                running.formUnion(jobs)
                for (job, next) in zip(jobs, jobs.dropFirst()) { upNext[job] = next }
                if let assigned = assign(jobs) { effects += assigned } else { broken.append(jobs[0]) }
            case .stop(_, let vertex, let node, let attempt, _):
                effects.append(.stop(Job(vertex: vertex, node: node, attempt: attempt, round: carryover.round)))
            case .ended(_, let outcome): effects += ended(outcome)
            case .failed(_, let vertex):
                effects += gaveUp(vertex)
                lost.append(vertex)
            case .skipped(_, let vertex, _): lost.append(vertex)
            case .recall(_, let vertex, let node, let attempt):
                effects.append(.recall(Job(vertex: vertex, node: node, attempt: attempt, round: carryover.round)))
            }
        }
        // After the loop: the events of one step of the scheduler stay together.
        for job in broken where drop(job) {
            effects += planAgain("the input layers of \(title(of: job.vertex)) were lost") + finished(job, .stopped)
        }
        for vertex in lost where request.keepsGoing { effects += lose(vertex) }
        return effects
    }
}
