// A build on two nodes and the client that publishes, as tests tell it that want to say what each node does.
import Digests
import MeshSimulation
import Reports
import Scheduling
import Solver
import Stages

/// The world's questions are answered at once, work is not.
struct TwoNodes {
    private var machine: BuildMachine
    private let project: DrawnProject
    private let memories: ([StageDigest]) -> [StepCandidate]
    private let caches: ([CacheMountUse]) -> [Scheduler.NodeID: [CacheMountUse: CacheMountWarmth]]
    private(set) var shards: [[BuildMachine.Job]] = []
    private(set) var published: [PublishRequest] = []
    /// Publications are answered by `publish` only.
    var publishesLate = false
    private var publishing: [(job: BuildMachine.Job, order: PublishRequest)] = []
    private(set) var stopped: Set<BuildMachine.Job> = []
    private(set) var recalled: [BuildMachine.Job] = []
    /// The image IDs that nodes were told as names of their snapshots.
    private(set) var aliases: [BlobDigest] = []
    private(set) var outcome: BuildOutcome?
    private var layerCount = 0

    private static func arrival(_ number: UInt32, run: Int) -> NodeArrival {
        NodeArrival(
            id: Scheduler.NodeID(number), name: number == 0 ? "" : "n\(number)",
            capacity: .init(run: run, transfer: number == 0 ? 2 : 0), worker: NoWorker())
    }

    /// - Parameters:
    ///   - learned: nanoseconds that each step took before.
    ///   - memories: what the nodes remember of an image's steps.
    init(
        _ project: DrawnProject, steps: [String], learned: Int64 = 500_000_000, retries: Int = 0,
        memories: @escaping ([StageDigest]) -> [StepCandidate] = { _ in [] },
        caches: @escaping ([CacheMountUse]) -> [Scheduler.NodeID: [CacheMountUse: CacheMountWarmth]] = { _ in [:] }
    ) throws {
        self.project = project
        self.memories = memories
        self.caches = caches
        var book = DurationBook()
        for step in steps { book.record("run \(step)", duration: learned) }
        machine = BuildMachine(
            project.request(durations: book.encode(), retries: retries),
            nodes: [Self.arrival(0, run: 0)] + [1, 2].map { Self.arrival($0, run: 1) },
            now: Scheduler.Moment(nanoseconds: 0))
        take(machine.start(), 0)
    }

    mutating func send(_ event: BuildMachine.Event, at seconds: Int64 = 0) {
        take(machine.step(event, now: Scheduler.Moment(nanoseconds: seconds * 1_000_000_000)), seconds)
    }

    mutating func lose(_ node: Scheduler.NodeID) { send(.nodeLeft(node, .lost, reason: "it does not answer")) }

    mutating func rejoin(_ job: BuildMachine.Job) { send(.nodeJoined(Self.arrival(job.node.raw, run: 1))) }

    /// Gives the layer.
    @discardableResult
    mutating func make(_ job: BuildMachine.Job) -> BlobDigest {
        layerCount += 1
        let layer = LayerID(diffID: BlobDigest(of: Array("\(layerCount)".utf8)), byteCount: 1)
        send(.ran(job, StageResult(layer: layer, pulledFrom: nil, duration: .seconds(1))))
        return layer.diffID
    }

    /// What was ordered so far is published.
    mutating func publish() {
        let ordered = publishing
        publishing = []
        for (job, order) in ordered { publish(job, order, at: 0) }
    }

    private mutating func publish(_ job: BuildMachine.Job, _ order: PublishRequest, at seconds: Int64) {
        published.append(order)
        let stage = Registry.published(StageID(digest: order.digest, timestamp: 1))
        let outcome = PublishOutcome(
            published: stage, isAdopted: false, layers: order.content.layers, pulledFrom: nil, duration: .seconds(1))
        send(.published(job, outcome), at: seconds)
    }

    private mutating func take(_ effects: [BuildMachine.Effect], _ seconds: Int64) {
        for effect in effects {
            switch effect {
            case .list: send(.listed([]), at: seconds)
            case .expand(let request):
                send(.expanded(image: request.image, project.images[request.image].expansion(request)), at: seconds)
            case .expandEarly(let request): send(.expandedEarly(image: request.image, nil), at: seconds)
            case .remember(let image, let steps): send(.remembered(image: image, memories(steps)), at: seconds)
            case .findCaches(let image, let query):
                aliases += query.items.compactMap(\.alias)
                let found = query.uses.isEmpty ? [:] : caches(query.uses)
                send(.cachesFound(image: image, query, found.mapValues { CacheMountReport(warmth: $0) }), at: seconds)
            case .relocate(let job, _): send(.jobFailed(job, message: "misplaced", .lacksCache([:])), at: seconds)
            case .run(let jobs, _): shards.append(jobs)
            case .publish(let job, let order):
                if publishesLate { publishing.append((job, order)) } else { publish(job, order, at: seconds) }
            case .keep: send(.kept, at: seconds)
            case .end(let outcome): self.outcome = outcome
            case .stop(let job): stopped.insert(job)
            case .recall(let job): recalled.append(job)
            case .rerunWriters: break
            case .deliver: send(.delivered, at: seconds)
            case .rejectBroken: send(.rejected(false), at: seconds)
            case .describe, .inspect, .adopt, .verify, .checkAncestry, .index, .report, .assemble, .deliverImages: break
            }
        }
    }
}
