// How far one image of a build is.
import Digests
import Reports
import Scheduling
import Stages

struct ImageState: Sendable {
    enum Phase: Sendable {
        /// A dependency is not done.
        case waiting
        case building
        case done
    }

    /// Its place in the request.
    let number: Int
    let target: BuildTarget
    var phase = Phase.waiting
    /// Entries of `target.needs` whose image is not done.
    var waitsFor: Int
    /// Images that depend on this one, once for each dependency.
    var dependents: [Int] = []
    /// Of `waitsFor`, the entries whose image has a `firstPublication`.
    var publishingNeeds = 0
    var firstPublication: FirstPublication?
    var early: EarlyStart?
    /// Stages that were planned before its dependencies were published.
    var earlyStageCount = 0
    var startedAt = Scheduler.Moment(nanoseconds: 0)
    private(set) var stages: [Stage] = []
    var states: [StageState] = []
    /// Nil while the frontend is being asked.
    var next: Expansion.Next?
    private(set) var internalImages: [InternalImage] = []
    /// Of a deferred stage that is expanded although it was a cache hit: its replacement takes it over.
    var carriedState: StageState?
    /// What all sources have cached of its steps; nil while they were not asked.
    var cachedSteps: [StepCandidate]?
    var caches = WarmCacheMounts()
    private(set) var cacheGraph = CacheMountGraph()
    var published: PublishedStage?
    /// Takes the place of `published` for a target that is only returned.
    var finished: FinishedImage?
    /// By `StageTitle.name`, once the image is done and only if another depends on it.
    var publishedStages: [String: PublishedStage] = [:]
    /// Something was published for it during this build, by whomever.
    var isNew = false
    var record: ImageRecord?
    /// In the first target of an image with several platforms: the record of them all, once their index is there.
    var indexRecord: ImageRecord?
    var indexRequestedAt = Scheduler.Moment(nanoseconds: 0)
    var missing: [MissingStage] = []
    /// By stage, nanoseconds that are likely to pass after it; empty while nobody asked.
    var expectedAfter: [Int64] = []
    /// Something of it failed in a build that keeps going: it is closed when nothing of it is under way.
    var hasFailed = false
    /// Its vertices that have no end yet, and its stages that wait for a publication of another image.
    var underWay = 0

    var namer = DigestMachine()
    /// Stages that have a stage as their parent or source, once for each.
    private(set) var followings: [[Int]] = []
    /// Stages that can be settled.
    var ready: [Int] = []
    /// Cache misses that wait until nothing is pending.
    var postponed: [Int] = []
    /// Stages whose choice is tentative, and open questions to the frontend and to step caches.
    var pending = 0

    init(number: Int, target: BuildTarget) {
        self.number = number
        self.target = target
        waitsFor = target.needs.count
    }

    var name: String { target.label }

    /// The stage that is the image, once the frontend has said so.
    var last: StageIndex? { if case .done(let last) = next { last } else { nil } }

    /// Those that no other stage is built on or reads.
    var topStages: [StageIndex] {
        stages.indices.filter { followings[$0].isEmpty }.map { StageIndex(image: number, number: $0) }
    }

    mutating func append(_ expansion: Expansion) {
        append(expansion.stages)
        next = expansion.next
        internalImages += expansion.internalImages
    }

    mutating func appendEarly(_ steps: [Stage]) {
        append(steps)
        nameStages()
    }

    /// Gives the early stages their final definitions, and keeps what became of them. False, and nothing is changed, unless
    /// `expansion` begins with the same steps.
    mutating func replaceEarly(with expansion: Expansion) -> Bool {
        var whole = ImageState(number: number, target: target)
        whole.append(expansion)
        whole.nameStages()
        let isSame = { [self] (number: Int) in
            let old = stages[number]
            let new = whole.stages[number]
            return old.publicity == new.publicity && old.inputs == new.inputs
                && (old.publicity == .base || key(of: number) == whole.key(of: number))
        }
        guard whole.stages.count > stages.count, stages.indices.allSatisfy(isSame) else { return false }
        let rest = Array(whole.stages.dropFirst(stages.count))
        stages = Array(whole.stages.prefix(stages.count))
        early = nil
        append(Expansion(stages: rest, next: expansion.next, internalImages: expansion.internalImages))
        if !rest.contains(where: { $0.publicity == .step && $0.work.changesFiles }) { cachedSteps = [] }
        nameStages()
        return true
    }

    private mutating func append(_ new: [Stage]) {
        for var stage in new {
            // A frontend may give back a title that it got from an earlier stage.
            if target.showsPlatform { stage.title.image = target.label(of: target.name(of: stage.title.image)) }
            var state = StageState(stage)
            state.bypassesCache = stage.ignoresCache || stage.rerunAt != nil
            for input in stage.inputs {
                followings[input.number].append(stages.count)
                if states[input.number].bypassesCache { state.bypassesCache = true }
            }
            caches.unasked += stage.cacheUses
            states.append(state)
            stages.append(stage)
            followings.append([])
        }
        if let carried = carriedState.take(), !states.isEmpty { states[states.count - 1] = carried }
        cachedSteps = nil
        expectedAfter = []
        cacheGraph = CacheMountGraph(stages)
    }

    mutating func removeLast() -> Stage {
        let stage = stages.removeLast()
        states.removeLast()
        followings.removeLast()
        if !cacheGraph.isEmpty { cacheGraph = CacheMountGraph(stages) }
        for input in stage.inputs { followings[input.number].removeAll { $0 == stages.count } }
        return stage
    }

    /// Removes a stage and all after it, and gives its tag. Nil, and nothing is changed, unless all are cache hits or bases.
    mutating func removeCacheHits(from number: Int) -> StageID? {
        for state in states[number...] {
            switch state.fate {
            case .reused, .given: continue
            case .unknown, .follows, .made, .remembered: return nil
            }
        }
        guard let id = states[number].id else { return nil }
        while stages.count > number { _ = removeLast() }
        return id
    }

    /// From the last step backwards: what is available needs nothing more. Ascending.
    func neededSteps(upTo tops: [StageIndex]) -> [Int] {
        var needed: Set<Int> = []
        var open = tops
        while let index = open.popLast() {
            guard needed.insert(index.number).inserted else { continue }
            if states[index.number].isAtHand {
                // The log names the topmost cache hit, which may lie below steps that change only the config.
                let stage = stages[index.number]
                guard stage.publicity == .step, !stage.work.changesFiles, let parent = stage.parent else { continue }
                if states[parent.number].isAtHand, stages[parent.number].publicity == .step { open.append(parent) }
                continue
            }
            if case .remembered = states[index.number].fate {
                if let parent = stages[index.number].parent { open.append(parent) }
            } else {
                open += stages[index.number].inputs
            }
        }
        return needed.sorted()
    }

    /// By stage, the key of a step that has a layer to cache.
    var stepDigests: [StageDigest?] {
        zip(stages, states).map { $0.publicity == .step && $0.work.changesFiles ? $1.digest : nil }
    }

    func stepRecord(_ number: Int, images: (Int) -> ImageState) -> StepRecord? {
        switch states[number].fate {
        case .made: states[number].result?.record
        case .follows(let maker): images(maker.image).states[maker.number].result?.record
        case .unknown, .remembered, .reused, .given: states[number].cachedRecord
        }
    }

    /// Nil while the stage has no digest.
    func key(of number: Int) -> StageKey? {
        states[number].digest.map {
            StageKey(
                digest: $0, inputs: stages[number].selection.inputs, commits: stages[number].selection.commits,
                bypassesCache: states[number].bypassesCache)
        }
    }
}

/// What two stages of a build must share for one result to stand for both.
struct StageKey: Hashable, Sendable {
    let digest: StageDigest
    let inputs: BlobDigest?
    let commits: [String: MappingCommit]
    let bypassesCache: Bool
}

/// What each vertex of the scheduler stands for.
struct VertexTable: Sendable {
    enum Work: Sendable {
        case run(StageIndex)
        case publish(StageIndex)
    }

    private(set) var works: [Work] = []

    mutating func append(_ work: Work) -> Scheduler.StageIndex {
        works.append(work)
        return Scheduler.StageIndex(Int32(works.count - 1))
    }

    subscript(vertex: Scheduler.StageIndex) -> Work { works[Int(vertex.raw)] }

    var next: Scheduler.StageIndex { Scheduler.StageIndex(Int32(works.count)) }
}

extension Stage {
    /// It publishes the steps below it as one stage.
    package var collectsSteps: Bool { if case .collect = work { true } else { false } }
}
