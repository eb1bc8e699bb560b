// Runs the steps of an unstaged image while its dependencies are being published (Publishing.md#early-steps).
import Digests
import Reports
import Scheduling
import Stages

/// Of an image, from the question for its early steps until its whole expansion has confirmed them.
struct EarlyStart: Sendable {
    enum Phase: Sendable {
        case asked
        /// The answer is for files that were lost, or that lost the publication.
        case outdated
        /// The image is open, and its steps have no vertices yet.
        case unplanned
        case planned
    }

    var phase = Phase.asked
    /// By stage number, the image that a base stands for.
    var bases: [Int: Int] = [:]
}

/// The first attempt to publish an image that others depend on.
struct FirstPublication: Sendable {
    let job: BuildMachine.Job
    let image: UnpublishedImage
}

extension BuildMachine {
    /// Discarding early steps costs a new round, which starts nothing early: so it happens once in a build.
    private var startsEarly: Bool {
        request.runsAhead && request.retries > 0 && carryover.round == 0 && !request.keepsGoing
            && request.tasksLimit != 1
    }

    mutating func publicationBegan(_ job: Job, _ order: PublishRequest) -> [Effect] {
        let image = order.stage.image
        guard startsEarly, images[image].last == order.stage, images[image].firstPublication == nil,
            images[image].stages[order.stage.number].collectsSteps, !images[image].dependents.isEmpty
        else { return [] }
        images[image].firstPublication = FirstPublication(
            job: job, image: UnpublishedImage(content: order.content, platform: order.platform))
        for dependent in images[image].dependents { images[dependent].publishingNeeds += 1 }
        return images[image].dependents.flatMap { askEarlySteps($0) }
    }

    /// Asks once all that the image still waits for is being published.
    mutating func askEarlySteps(_ image: Int) -> [Effect] {
        guard images[image].publishingNeeds == images[image].waitsFor, images[image].early == nil,
            images[image].target.hasEarlySteps
        else { return [] }
        let dependencies = images[image].target.needs.compactMap { need -> EarlyRequest.Dependency? in
            images[need].published.map { .published($0) }
                ?? images[need].firstPublication.map { .unpublished($0.image) }
        }
        images[image].early = EarlyStart()
        return [.expandEarly(EarlyRequest(image: image, dependencies: dependencies))]
    }

    mutating func expandedEarly(_ image: Int, _ steps: EarlySteps?) -> [Effect] {
        guard images[image].phase == .waiting else { return [] }
        guard let steps, images[image].early?.phase == .asked, !cacheWriters.areNeeded(by: steps.stages, of: image)
        else {
            images[image].early = nil
            return []
        }
        let needs = images[image].target.needs
        images[image].early = EarlyStart(phase: .unplanned, bases: steps.unpublishedBases.mapValues { needs[$0] })
        images[image].appendEarly(steps.stages)
        return [begin(image)] + advance(image)
    }

    /// The layers of a base that stands for an unpublished image; nil for any other stage.
    func unpublishedContent(of index: StageIndex) -> StageContent? {
        guard let need = images[index.image].early?.bases[index.number],
            let content = images[need].firstPublication?.image.content
        else { return nil }
        return StageContent(root: content.root, layers: content.layers)
    }

    /// Plans the early steps, and asks for the whole image once its dependencies are published.
    mutating func advanceEarly(_ image: Int) -> [Effect] {
        guard phase == .building, images[image].pending == 0 else { return [] }
        var effects: [Effect] = []
        if images[image].early?.phase == .unplanned {
            let questions = askCaches(image, withSteps: true)
            guard questions.isEmpty else { return questions }
            images[image].early?.phase = .planned
            var batch = Scheduler.StageBatch(first: vertices.next)
            effects = planSteps(upTo: images[image].topStages, of: image, &batch)
            images[image].earlyStageCount = images[image].stages.count
            effects += schedule(.stagesAdded(Self.build, batch))
        }
        return effects + (images[image].waitsFor == 0 && phase == .building ? [expandWhole(image, nil)] : [])
    }

    /// The frontend is asked as if nothing had been started.
    private mutating func expandWhole(_ image: Int, _ deferred: Stage?) -> Effect {
        images[image].pending += 1
        return .expand(ExpansionRequest(image: image, dependencies: dependencies(of: image), deferred: deferred))
    }

    /// The deferred stage is not looked up: its digest has a name that the repo's listing did not have.
    mutating func confirmEarlySteps(_ image: Int, _ expansion: Expansion) -> [Effect] {
        if let deferred = expansion.stages.last, deferred.isDeferred { return [expandWhole(image, deferred)] }
        guard images[image].replaceEarly(with: expansion) else {
            return discardEarlySteps(of: [image], "the early steps of \(images[image].target.displayName) are outdated")
        }
        grounds[image] = nil
        return advance(image)
    }

    /// Called before the image is done.
    mutating func publicationEnded(_ image: Int, _ outcome: PublishOutcome) -> [Effect] {
        guard let first = images[image].firstPublication, outcome.layers != first.image.content.layers else {
            return []
        }
        return discardEarlySteps(on: [image], "which was published with different files") ?? []
    }

    /// Early steps do not wait for the vertices below them, so they can't be mended with those. Nil when none is affected.
    mutating func discardEarlySteps(onLost layers: Set<BlobDigest>) -> [Effect]? {
        let lost = images.indices.filter { image in
            images[image].published == nil
                && images[image].firstPublication?.image.content.layers.contains { layers.contains($0.diffID) } == true
        }
        return discardEarlySteps(on: lost, "whose layers were lost")
    }

    /// Nil when no step was planned on one of `needs`.
    private mutating func discardEarlySteps(on needs: [Int], _ reason: String) -> [Effect]? {
        var built: [(image: Int, need: Int)] = []
        for need in needs {
            for image in images[need].dependents {
                if images[image].early?.phase == .asked { images[image].early?.phase = .outdated }
                if images[image].early?.bases.values.contains(need) == true { built.append((image, need)) }
            }
        }
        guard let first = built.first else { return nil }
        let name = images[first.image].target.displayName
        let need = images[first.need].target.displayName
        return discardEarlySteps(of: Set(built.map(\.image)), "\(name) depends on \(need), \(reason)")
    }

    private mutating func discardEarlySteps(of discarded: Set<Int>, _ reason: String) -> [Effect] {
        guard phase == .building else { return [] }
        let jobs = running.filter { job in
            if case .run(let index) = vertices[job.vertex] { discarded.contains(index.image) } else { false }
        }
        outdated.formUnion(jobs)
        carryover.setOneSpareRound()
        return jobs.sorted { ($0.attempt.raw, $0.vertex) < ($1.attempt.raw, $1.vertex) }.map { .stop($0) }
            + planAgain(reason)
    }

    // MARK: Failures

    /// The failure of an early step waits for the publications below it: it would stop them, and it does not count if other
    /// files win. It waits for running jobs only, as its own job keeps a slot.
    func postponesFailure(of job: Job) -> Bool {
        guard phase == .building, running.contains(job), !outdated.contains(job),
            case .run(let index) = vertices[job.vertex], images[index.image].waitsFor > 0
        else { return false }
        return images[index.image].target.needs.allSatisfy { need in
            images[need].published != nil || images[need].firstPublication.map { running.contains($0.job) } == true
        }
    }

    mutating func reportPostponedFailures() -> [Effect] {
        var effects: [Effect] = []
        while let place = postponedFailures.firstIndex(where: { !postponesFailure(of: $0.job) }) {
            let (job, message) = postponedFailures.remove(at: place)
            effects += jobFailed(job, message, .failed)
        }
        return effects
    }
}
