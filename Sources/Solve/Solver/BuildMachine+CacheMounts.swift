// Connects the build to its `CacheMountPlan`: the questions to nodes, and steps that lack their data.
import Digests
import Reports
import Scheduling
import Stages

extension BuildMachine {
    var cacheWriters: CacheWriters {
        CacheWriters(
            images: images, makers: makers, nodes: carryover.arrivals, now: carryover.unixMilliseconds(at: now),
            build: request.id, round: carryover.round)
    }

    /// Called before a stage of the image is built. The step caches come first: they name the writes to ask for.
    mutating func askCaches(_ image: Int, withSteps: Bool) -> [Effect] {
        if withSteps, images[image].cachedSteps == nil { return askStepCaches(image) }
        guard !images[image].caches.unasked.isEmpty, !request.mode.isPlan else { return [] }
        let query = carryover.caches.query(images[image].caches.unasked, of: image, cacheWriters)
        (images[image].caches.unasked, images[image].pending) = ([], images[image].pending + 1)
        return [.findCaches(image: image, query)]
    }

    mutating func cachesFound(_ image: Int?, _ query: CacheQuery, _ reports: [Scheduler.NodeID: CacheReport])
        -> [Effect]
    {
        guard let image else {
            openCount -= 1
            return endIfOver()
        }
        if let reset = carryover.caches.note(reports, for: query, cacheWriters) {
            return [.findCaches(image: image, reset)]
        }
        images[image].caches.note(reports.mapValues(\.warmth))
        images[image].pending -= 1
        return advance(image)
    }

    /// The build stays open until the nodes have heard it.
    mutating func announceWrites(of index: StageIndex, as imageID: BlobDigest) -> [Effect] {
        guard phase == .building, let query = carryover.caches.alias(index, as: imageID, cacheWriters)
        else { return [] }
        openCount += 1
        return [.findCaches(image: nil, query)]
    }

    mutating func placeByCaches(_ stage: StageIndex, _ vertex: Scheduler.StageIndex) {
        scheduler.setCacheBenefit(carryover.caches.benefit(of: stage, cacheWriters), of: vertex, in: Self.build)
    }

    /// The job's node could not get a cache mount: the step is placed again by what the nodes say now.
    mutating func lackedCache(_ job: Job, _ message: String, _ reports: [Scheduler.NodeID: CacheReport]) -> [Effect] {
        guard case .run(let index) = vertices[job.vertex] else { return [] }
        let effects: [Effect] = [
            .report(.stageStopped(title(of: index))), .report(.detail("\(title(of: index)): \(message)")),
        ]
        let canStart = carryover.caches.noteSetback(of: job, index, reports, cacheWriters)
        let overwritten = carryover.caches.overwritten(for: index, cacheWriters)
        if !overwritten.isEmpty, phase == .building || !lostForGood.isEmpty {
            return effects + rewrite(overwritten, for: index) + finished(job, .stopped)
        }
        guard canStart || phase != .building else {
            let again = runWritersAgain(after: job, "cannot start")
            return effects + (again ?? fail(request.failure(of: title(of: index), message))) + finished(job, .stopped)
        }
        placeByCaches(index, job.vertex)
        return effects + finished(job, .stopped)
    }

    /// Nil unless the job lacked what earlier steps wrote, for the first time. Steps that fail while the build waits to be
    /// planned again share that round.
    mutating func runWritersAgain(after job: Job, _ outcome: String) -> [Effect]? {
        guard phase == .building || !lostForGood.isEmpty, request.retries > 0,
            case .run(let index) = vertices[job.vertex]
        else { return nil }
        let lost = carryover.caches.lost(for: job, index, cacheWriters)
        guard !lost.isEmpty, carryover.caches.renewals.takeRetry(of: index, cacheWriters) else { return nil }
        let title = title(of: index)
        return run(lost) { names in
            "\(title) \(outcome) without the lost files of its cache mount, so \(names) will run again before one retry"
        }
    }

    private mutating func rewrite(_ overwritten: CacheWriters.Rerun, for index: StageIndex) -> [Effect] {
        let cause = "another build overwrote files that it needs in a cache mount"
        guard request.retries > 0, carryover.caches.renewals.protect(overwritten.caches, for: index, cacheWriters)
        else {
            guard phase == .building else { return [] }
            return fail(
                request.failure(of: title(of: index), "\(cause), again and again: give the mount an `id` of its own"))
        }
        let title = title(of: index)
        return run(overwritten) { "\(title) cannot start: \(cause), so \($0) will run again" }
    }

    /// Called while the images are delivered.
    mutating func runWritersAgain(forLinksOf caches: Set<BlobDigest>) -> [Effect] {
        let lost = carryover.caches.lostForLinks(in: caches, cacheWriters)
        let reason =
            "a linked target needs files in a cache mount that are lost, so \(cacheWriters.names(of: lost)) will run again"
        (failure, mustPlanAgain) = (reason, true)
        carryover.addSpareRound()
        return [.report(.warning(reason))] + mark(lost)
    }

    private mutating func run(_ rerun: CacheWriters.Rerun, because reason: (_ names: String) -> String) -> [Effect] {
        let (text, effects) = (reason(cacheWriters.names(of: rerun)), mark(rerun))
        guard phase == .building else { return effects + [.report(.warning(text))] }
        carryover.addSpareRound()
        return effects + planAgain(text)
    }

    private mutating func mark(_ rerun: CacheWriters.Rerun) -> [Effect] {
        carryover.caches.renewals.runAgain(rerun, cacheWriters)
        // What an earlier round has published is no cache hit either.
        for image in Set(rerun.stages.map(\.image)).union(rerun.images) {
            for digest in images[image].states.compactMap(\.digest) { carryover.superseded[digest] = nil }
        }
        return rerun.stages.compactMap { cacheWriters[$0].stage.linkedImage }.map {
            .rerunWriters(of: $0, rerun.caches)
        }
    }
}
