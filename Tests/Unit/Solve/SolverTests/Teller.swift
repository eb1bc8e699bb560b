// Tells the story of one build machine as text: answers its questions one by one, in order, and writes down its effects.
import Digests
import Images
import MeshSimulation
import Projects
import Reports
import Scheduling
import Solver
import Stages

/// A registry as a plain value; times are small numbers.
struct Registry {
    var tags: [String] = []
    /// What can't be used any more.
    var gone: Set<StageID> = []
    var time: Int64 = 1_000
    /// Publications by `IMAGE/STAGE`, the last one of each.
    var ids: [String: StageID] = [:]
    var labels: [StageID: [String: String]] = [:]

    mutating func publish(_ order: PublishRequest) -> StageID {
        time = max(time, order.parent?.timestamp ?? 0) + 1
        let id = StageID(digest: order.digest, timestamp: time)
        tags.append(id.description)
        ids[order.title.description] = id
        labels[id] = order.labels
        return id
    }

    /// The same stage again under another time.
    mutating func add(_ title: String, at time: Int64) -> StageID? {
        guard let id = ids[title] else { return nil }
        let copy = StageID(digest: id.digest, timestamp: time)
        tags.append(copy.description)
        return copy
    }

    mutating func remove(_ title: String) { tags.removeAll { $0 == ids[title]?.description } }

    func described(_ id: StageID) -> PublishedStage? {
        gone.contains(id) ? nil : Self.published(id, labels: labels[id] ?? [:])
    }

    static func published(_ id: StageID, labels: [String: String] = [:]) -> PublishedStage {
        let digest = BlobDigest(of: Array(id.description.utf8))
        return PublishedStage(
            facts: StageFacts(
                id: id, name: DrawnProject.repo + ":" + id.description, imageID: digest,
                manifestDigest: BlobDigest(of: Array(digest.hex.utf8)), createdAt: 0, byteCount: 0, addedByteCount: nil,
                commit: ""),
            labels: labels)
    }
}

struct Teller {
    var machine: BuildMachine
    let project: DrawnProject
    var registry: Registry
    /// Layers that the node remembers.
    var steps: [StageDigest: StepRecord] = [:]
    /// Answers of these are kept back, by the line of the effect.
    var heldBack: Set<String> = []
    /// What runs and publishes comes to, by the line of the effect, where it is no success.
    var failing: [String: String] = [:]
    /// Publications that somebody else made first, by stage.
    var adopted: [String: StageID] = [:]
    /// Those have the same files as what was made here.
    var areAdoptedAlike = false
    var secondaries: [Registry] = []
    /// Commits at which the stages had other inputs.
    var outdatedCommits: Set<String> = []
    /// Of every head.
    var ancestors: Set<String> = []
    /// Stages that lack a layer, by `IMAGE/STAGE`: delivering fails until they are rejected.
    var broken: Set<String> = []
    /// So many deliveries of returned images find all layers and cached steps gone.
    var losses = 0

    private(set) var lines: [String] = []
    /// `run app/RUN1` → `publish base/RUN1`
    private(set) var predecessors: [String: String] = [:]
    private(set) var outcome: BuildOutcome?
    private(set) var orders: [String: ExecRequest] = [:]
    private(set) var publications: [String: PublishRequest] = [:]
    private(set) var arguments: [String: [String: String]] = [:]
    private(set) var held: [BuildMachine.Effect] = []
    private var open: ArraySlice<BuildMachine.Effect> = []
    private var contents: [StageID: StageContent] = [:]
    var layerCount = 0
    /// Where the bases of what runs come from.
    var pulledFrom: BaseSource?

    init(
        _ project: DrawnProject, _ registry: Registry = Registry(), mode: BuildRequest.Mode = .build,
        slots: Int = 8, tasksLimit: Int? = nil, keepsGoing: Bool = false, runsAhead: Bool = true,
        durations: [UInt8] = [], retries: Int = 0, isPublished: Bool = true
    ) {
        self.project = project
        self.registry = registry
        machine = BuildMachine(
            project.request(
                mode, tasksLimit: tasksLimit, keepsGoing: keepsGoing, runsAhead: runsAhead, durations: durations,
                retries: retries, isPublished: isPublished),
            nodes: [
                NodeArrival(
                    id: BuildMachine.ownNode, name: "", capacity: .init(run: slots, transfer: slots), worker: NoWorker()
                )
            ], now: Scheduler.Moment(nanoseconds: 0))
    }

    /// Lives the build until nothing is left to answer but what is held back.
    @discardableResult
    mutating func tell() -> [String] {
        take(machine.start())
        goOn()
        return lines
    }

    mutating func send(_ event: BuildMachine.Event) {
        take(machine.step(event, now: Scheduler.Moment(nanoseconds: 0)))
        goOn()
    }

    /// Answers what was held back.
    mutating func release(keeping lines: Set<String> = []) {
        heldBack = lines
        open += held
        held = []
        goOn()
    }

    private mutating func goOn() {
        while let effect = open.popFirst() {
            if let line = line(effect), heldBack.contains(line) {
                held.append(effect)
            } else if let event = answer(effect) {
                take(machine.step(event, now: Scheduler.Moment(nanoseconds: 0)))
            }
        }
    }

    private mutating func take(_ effects: [BuildMachine.Effect]) {
        for effect in effects {
            if let line = line(effect) { lines.append(line) }
            switch effect {
            case .run(_, let shard): for order in shard { orders[order.title.description] = order }
            case .publish(_, let order): publications[order.title.description] = order
            case .expand(let request):
                let image = project.images[request.image]
                arguments[image.name] = image.arguments(from: request.dependencies)
            case .stop(let job): stop(job)
            case .report(.assigned(let title, let assignment)):
                predecessors["\(assignment.kind == .publish ? "publish" : "run") \(title)"] = assignment.predecessor.map
                {
                    "\($0.isPublication ? "publish" : "run") \($0.title)"
                }
            case .end(let outcome): self.outcome = outcome
            default: break
            }
        }
        open += effects
    }

    /// A job that is stopped does not come to its end.
    private mutating func stop(_ job: BuildMachine.Job) {
        let isOther = { (effect: BuildMachine.Effect) in
            switch effect {
            case .run([job], _), .publish(job, _): false
            default: true
            }
        }
        let count = open.count + held.count
        open = open.filter(isOther)[...]
        held = held.filter(isOther)
        guard open.count + held.count < count else { return }
        take(machine.step(.jobFailed(job, message: "", .stopped), now: Scheduler.Moment(nanoseconds: 0)))
    }

    private mutating func answer(_ effect: BuildMachine.Effect) -> BuildMachine.Event? {
        let line = line(effect) ?? ""
        switch effect {
        case .list: return .listed(registry.tags, secondary: secondaries.map(\.tags))
        case .expand(let request):
            if let message = failing[line] { return .imageFailed(image: request.image, message: message) }
            let image = project.images[request.image]
            let base = image.standsOnDependency ? base(.published(request.dependencies[0])) : nil
            return .expanded(image: request.image, image.expansion(request, base: base))
        case .expandEarly(let request):
            let steps = project.images[request.image].earlySteps(request, base: base(request.dependencies[0]))
            return .expandedEarly(image: request.image, steps)
        case .remember(let image, let digests):
            let known = steps.filter { digests.contains($0.key) }
            return .remembered(image: image, known.map { StepCandidate($1, as: $0, at: .store) })
        case .findCaches(let image, let query): return .cachesFound(image: image, query, [:])
        case .relocate(let job, _): return .jobFailed(job, message: "misplaced", .lacksCache([:]))
        case .describe(let id): return .described(id, registry.described(id))
        case .inspect(let id, let repo): return .described(id, ([registry] + secondaries)[repo].described(id))
        case .adopt(let id, let repo, _):
            guard failing[line] == nil else { return .adopted(id, nil) }
            registry.tags.append(id.description)
            registry.labels[id] = secondaries[repo - 1].labels[id]
            return .adopted(id, registry.described(id))
        case .verify(let key, _): return .verified(key, isCurrent: !outdatedCommits.contains(key.commit))
        case .checkAncestry(let question):
            if let message = failing[line] { return .failed(message: message) }
            return .ancestryChecked(question, isAncestor: ancestors.contains(question.commit))
        case .deliver: return broken.isEmpty ? .delivered : .failed(message: "a layer is missing")
        case .assemble(let job, let order):
            let image = FinishedImage(
                platform: order.platform, config: ImageConfig(platform: order.platform), key: BlobDigest(of: []),
                base: nil,
                baseHistoryCount: 0, builtLayers: order.content.layers, holders: order.holders)
            return .assembled(job, image)
        case .deliverImages:
            guard losses > 0 else { return failing[line].map { .failed(message: $0) } ?? .delivered }
            losses = losses - 1
            steps = [:]
            return .layerLost(message: "no node has it")
        case .rejectBroken:
            defer { broken = [] }
            registry.tags += broken.compactMap { registry.ids[$0] }.map { "\($0)-rejected" }
            return .rejected(!broken.isEmpty)
        case .run(let jobs, let orders):
            // One node never goes on by itself.
            let (job, order) = (jobs[0], orders[0])
            if let message = failing[line] { return .jobFailed(job, message: message, .failed) }
            layerCount += 1
            let layer = LayerID(diffID: BlobDigest(of: Array("\(layerCount)".utf8)), byteCount: 1)
            if let digest = order.digest {
                steps[digest] = StepRecord(layer: layer, on: order.base, reading: order.sourceChains ?? [])
            }
            return .ran(job, StageResult(layer: layer, pulledFrom: pulledFrom, duration: .seconds(1)))
        case .publish(let job, let order):
            if let message = failing[line] { return .jobFailed(job, message: message, .failed) }
            let other = adopted[order.title.description]
            let id = other ?? registry.publish(order)
            let isAsMade = other == nil || areAdoptedAlike
            if isAsMade { contents[id] = order.content }
            return .published(
                job,
                PublishOutcome(
                    published: Registry.published(id), isAdopted: other != nil,
                    layers: isAsMade ? order.content.layers : nil, pulledFrom: nil, duration: .seconds(1)))
        case .index(let image, let request):
            if let message = failing[line] { return .indexFailed(image: image, message: message) }
            let id = request.stages.id
            let isNew = !registry.tags.contains(id.description)
            if isNew, request.isCheck { return .indexed(image: image, nil) }
            if isNew { registry.tags.append(id.description) }
            let facts = StageFacts(index: id, repo: "r", digest: BlobDigest(of: id.digest.rawBytes), isRemote: true)
            return .indexed(image: image, IndexOutcome(facts: facts, isWritten: isNew))
        case .keep: return failing[line].map { .failed(message: $0) } ?? .kept
        case .stop, .recall, .rerunWriters, .report, .end: return nil
        }
    }

    /// What another builder published has no layers.
    private func base(_ dependency: EarlyRequest.Dependency) -> BaseImage {
        let content =
            switch dependency {
            case .published(let stage): contents[stage.id] ?? StageContent(root: .scratch)
            case .unpublished(let image): image.content
            }
        return DrawnImage.base(content, manifest: BlobDigest(of: []))
    }

    // MARK: Words

    private func line(_ effect: BuildMachine.Effect) -> String? {
        switch effect {
        case .list: "list"
        case .expand(let request):
            (project.images[request.image].defers(request) ? "name " : "lower ") + project.images[request.image].name
        case .remember(let image, _): "remember \(project.images[image].name)"
        case .findCaches(let image, _): image.map { "find caches of \(project.images[$0].name)" }
        case .relocate(_, let order): "relocate \(order.title)"
        case .describe(let id): "describe @\(id.timestamp)"
        case .inspect(let id, let repo): "inspect @\(id.timestamp) in \(repo)"
        case .adopt(let id, let repo, _): "adopt @\(id.timestamp) from \(repo)"
        case .verify(let key, _): "verify at \(key.commit)"
        case .checkAncestry(let question): "is \(question.commit) an ancestor of \(question.head)"
        case .deliver, .expandEarly: nil
        case .assemble(_, let order): "assemble \(text(order.content))"
        case .deliverImages(let images): "deliver \(images.count)"
        case .rejectBroken: "reject broken"
        case .run(_, let orders): "run \(orders[0].title) on \(text(orders[0].parent))"
        case .publish(_, let order): "publish \(order.title) of \(text(order.content))"
        case .stop: "stop"
        case .recall: "recall"
        case .rerunWriters: "rerun writers"
        case .report(let event): line(event)
        case .index(_, let request):
            "index " + request.stages.entries.map { "\($0.platform)@\($0.stage.timestamp)" }.joined(separator: " ")
        case .keep(let images):
            "keep " + images.map { $0.name + ($0.isNew ? "!" : "") }.joined(separator: " ")
        case .end(let outcome): "end: \(outcome.failure ?? "done")"
        }
    }

    private func line(_ event: BuildEvent) -> String? {
        switch event {
        case .stageReused(let title, let facts): "reused \(title) @\(facts.id.timestamp)"
        case .stepRemembered(let title): "remembered \(title)"
        case .stagePublished(let title, let facts, _, let adopted):
            "\(adopted ? "adopted" : "published") \(title) @\(facts.id.timestamp)"
        case .stageFailed(let title, let message): "failed \(title): \(message)"
        case .stageStopped(let title): "stopped \(title)"
        case .imageFinished(let record): "done \(record.label)"
        case .missing(let title, _): "missing \(title)"
        case .warning(let text): "warning: \(text)"
        default: nil
        }
    }

    private func text(_ content: StageContent) -> String {
        let root =
            switch content.root {
            case .scratch: "scratch"
            // `docker.io/library/alpine:latest` is alpine.
            case .base(let base):
                base.reference.description.split(separator: "/").last?.split(separator: ":").first.map(String.init)
                    ?? ""
            case .published(let id): "@\(id.timestamp)"
            }
        return content.layers.isEmpty ? root : "\(root)+\(content.layers.count)"
    }
}
