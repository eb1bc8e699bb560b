// Connects the build to its `CacheMountPlan`: it queries nodes, and handles steps that lack their data.
import Digests
import Reports
import Scheduling
import Stages

extension BuildMachine {
    var cacheWriters: CacheMountWriters {
        CacheMountWriters(
            images: images, makers: makers, nodes: carryover.arrivals, now: carryover.unixMilliseconds(at: now))
    }

    /// Called before a stage of the image is built. The step caches come first: they name the writes to ask for.
    mutating func askCaches(_ image: Int, withSteps: Bool) -> [Effect] {
        if withSteps, images[image].cachedSteps == nil { return askStepCaches(image) }
        guard !images[image].caches.unasked.isEmpty, !request.mode.isPlan else { return [] }
        let query = carryover.caches.resolver(cacheWriters).query(images[image].caches.unasked, of: image)
        images[image].caches.unasked = []
        images[image].pending = images[image].pending + 1
        return [.findCaches(image: image, query)]
    }

    mutating func cachesFound(_ image: Int?, _ query: CacheMountQuery, _ reports: [Scheduler.NodeID: CacheMountReport])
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

    /// The build stays open until the nodes have heard it, and a next round waits for that too.
    mutating func announceWrites(of index: StageIndex, as imageID: BlobDigest) -> [Effect] {
        guard isBuildingOrReplanning, let query = carryover.caches.resolver(cacheWriters).alias(index, as: imageID)
        else { return [] }
        openCount += 1
        return [.findCaches(image: nil, query)]
    }

    mutating func placeByCaches(_ stage: StageIndex, _ vertex: Scheduler.StageIndex) {
        scheduler.setCacheBenefit(carryover.caches.benefit(of: stage, cacheWriters), of: vertex, in: Self.build)
    }

    /// The job's node could not get a cache mount: the step is placed again by what the nodes say now.
    mutating func lackedCache(_ job: Job, _ message: String, _ reports: [Scheduler.NodeID: CacheMountReport])
        -> [Effect]
    {
        guard case .run(let index) = vertices[job.vertex] else { return [] }
        let effects: [Effect] = [
            .report(.stageStopped(title(of: index))), .report(.detail("\(title(of: index)): \(message)")),
        ]
        // A step that has not reached its node may still be a cache hit there, or find its snapshot in a remote cache.
        let wasTried = !carryover.caches.isMisplaced(job)
        let canStart = carryover.caches.noteSetback(of: job, index, reports, cacheWriters)
        let writers = cacheWriters
        // Steps that fail while the build waits to be planned again share that round.
        if wasTried, isBuildingOrReplanning, let rerun = WriterRerun(before: index, &carryover, writers) {
            return effects + perform(rerun) + finished(job, .stopped)
        }
        guard canStart || phase != .building else {
            return effects + fail(request.failure(of: title(of: index), message)) + finished(job, .stopped)
        }
        placeByCaches(index, job.vertex)
        return effects + finished(job, .stopped)
    }

    private var isBuildingOrReplanning: Bool { phase == .building || !lostForGood.isEmpty }

    /// Called while the images are delivered.
    mutating func runWritersAgain(forLinksIn caches: Set<BlobDigest>) -> [Effect] {
        let writers = cacheWriters
        let rerun = WriterRerun(forLinksIn: caches, &carryover, writers)
        carryover.addSpareRound()
        return rerun.effects + closingStep(.layerLost(message: rerun.reason))
    }

    private mutating func perform(_ rerun: WriterRerun) -> [Effect] {
        guard phase == .building else { return rerun.effects + [.report(.warning(rerun.reason))] }
        guard !rerun.isHopeless else { return fail(rerun.reason) }
        carryover.addSpareRound()
        return rerun.effects + planAgain(rerun.reason)
    }
}
