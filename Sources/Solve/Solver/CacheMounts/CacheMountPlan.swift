// Gives a step's cache mounts what the steps that it depends on wrote there (CacheMounts.md).
import Digests
import Images
import Reports
import Scheduling
import Stages

/// The plan decides which writes each step needs, where it should run to get them, and when they count as lost. It
/// lasts for one round of a build, and only `renewals` is carried over to the next.
struct CacheMountPlan: Sendable {
    private var table = CacheMountWriteTable()
    private var locations = CacheMountLocations()
    private var readers = CacheMountReaders()
    /// The needs that were sent with each running job.
    private var sent: [BuildMachine.Job: [CacheMountNeed]] = [:]
    /// Jobs that must not reach their node.
    private var misplaced: Set<BuildMachine.Job> = []
    var renewals: CacheMountRenewals

    init(renewals: CacheMountRenewals) { self.renewals = renewals }

    // MARK: Questions

    mutating func note(_ candidates: [StepCandidate], of image: ImageState) { table.note(candidates, of: image) }

    func resolver(_ writers: CacheMountWriters) -> NeedResolver { NeedResolver(table, locations, renewals, writers) }

    /// Gives the query that tells the nodes of a reset, if there is one.
    mutating func note(
        _ reports: [Scheduler.NodeID: CacheMountReport], for query: CacheMountQuery, _ writers: CacheMountWriters
    )
        -> CacheMountQuery?
    {
        locations.note(reports, for: query)
        guard renewals.note(reports, for: query, now: writers.now) else { return nil }
        var next = query
        for index in next.items.indices {
            next.items[index].generation = renewals.generation(of: next.items[index].cache)
        }
        return next
    }

    /// For the builds that link to the image whose last stage this is.
    func linked(to index: StageIndex, _ writers: CacheMountWriters) -> LinkedCacheMounts {
        renewals.linked(written: writers.written(upTo: index))
    }

    // MARK: Needs

    private func needs(of index: StageIndex, _ writers: CacheMountWriters) -> [MountNeed] {
        resolver(writers).needs(of: index, isLost: readers.hasLostData(index))
    }

    /// Whether it must begin a shard of its own: its request names writes that are known only when it is ready.
    func dependsOnWrites(_ index: StageIndex, _ writers: CacheMountWriters) -> Bool {
        needs(of: index, writers).contains { need in
            !need.lineage.latest.isEmpty || !need.writes.isEmpty || renewals.isEmptied(need.cache.id)
                || !writers.images[index.image].cacheGraph.partners(of: index.number, need.cache.id).isEmpty
        }
    }

    mutating func add(_ index: StageIndex, vertex: Scheduler.StageIndex, _ writers: CacheMountWriters) {
        for cache in writers.caches(of: index) {
            let partners = writers.images[index.image].cacheGraph.partners(of: index.number, cache.id)
            let below = writers.lineage(below: index, cache.id).latest
            let sources = below + partners.map { StageIndex(image: index.image, number: $0) }
            readers.add(index, vertex: vertex, needing: writers.digests(of: sources))
        }
    }

    // MARK: Placement

    func benefit(of index: StageIndex, _ writers: CacheMountWriters) -> Scheduler.CacheBenefit? {
        placement(of: index, writers).benefit(of: needs(of: index, writers))
    }

    private func placement(of index: StageIndex, _ writers: CacheMountWriters) -> CacheMountPlacement {
        CacheMountPlacement(of: index, setbacks: readers.setbacks(of: index), renewals, writers)
    }

    // MARK: Jobs

    /// Adds to the request what the step needs on the job's node. If its writers' snapshot is missing, it ends there unless it
    /// is a cache hit or a remote cache has that snapshot. Writers that can't run again are not needed: a clean build lacks
    /// their files too.
    mutating func complete(_ order: inout ExecRequest, for job: BuildMachine.Job, _ writers: CacheMountWriters) {
        let placement = placement(of: order.stage, writers)
        for need in needs(of: order.stage, writers) {
            let writes = need.isMissing && !need.canRerun ? [] : need.writes.prefix(CacheMountNeed.countMax)
            var stated = CacheMountNeed(
                cache: need.cache.id, writes: Array(writes),
                generation: renewals.generation(of: need.cache.id))
            stated.platform = writers.images[order.stage.image].target.platform.description
            stated.isRerun = writers[order.stage].stage.rerunAt != nil
            if writes.isEmpty {
                placement.offerWarmSnapshots(to: &stated, of: need, on: job.node)
            } else if !need.isMissing, !placement.offerWrites(to: &stated, of: need, on: job.node) {
                misplaced.insert(job)
            }
            // A secret may have touched the files, also if their writer is no input of the step.
            if !writes.isEmpty, need.holders?.isPersonal == true { order.taint.audience = .scope }
            order.cacheNeeds.append(stated)
        }
        if let salt = resolver(writers).salt(of: order.stage) { order.cacheSalt = salt }
        if !order.cacheNeeds.isEmpty { sent[job] = order.cacheNeeds }
    }

    /// Whether the job's node can't get the data, or the nodes must first be asked where it is.
    func isMisplaced(_ job: BuildMachine.Job) -> Bool { misplaced.contains(job) }

    /// Called when the stage has its result. Gives the waiting stages whose placement that changes.
    mutating func noteResult(
        _ result: StageResult, of job: BuildMachine.Job, _ index: StageIndex, _ writers: CacheMountWriters
    )
        -> [(stage: StageIndex, vertex: Scheduler.StageIndex)]
    {
        guard let needs = sent.removeValue(forKey: job), let digest = writers[index].state.digest else { return [] }
        readers.noteRun(of: index)
        if writers[index].stage.rerunAt != nil { renewals.noteRun(of: index, writers) }
        var affected = readers.dependents(of: [digest])
        for need in needs where !result.isCached {
            let lineage = writers.lineage(below: index, need.cache)
            let before = locations.holders(
                of: need.writes, in: need.cache, generation: need.generation, writers)
            if before?.nodes.contains(job.node) != true {
                affected.formUnion(readers.dependents(of: writers.digests(of: lineage.latest)))
            }
            let isWriter = writers.images[index.image].cacheGraph.writes(index.number, to: need.cache)
            let write = isWriter ? result.cacheWrite ?? CacheMountWriteTable.placeholder(digest) : nil
            locations.noteRun(on: job.node, need, wrote: write, result)
        }
        return readers.waiting(among: affected)
    }

    /// The job's node could not get the data, and all nodes were asked again. False when the step can never start.
    mutating func noteSetback(
        of job: BuildMachine.Job, _ index: StageIndex, _ reports: [Scheduler.NodeID: CacheMountReport],
        _ writers: CacheMountWriters
    ) -> Bool {
        let wasKnown = needs(of: index, writers).allSatisfy { $0.writes.isEmpty || $0.holders != nil }
        let stated = sent[job] ?? []
        let query = CacheMountQuery(refreshing: stated)
        locations.forget(query, writers)
        locations.note(reports, for: query)
        let isHard =
            misplaced.remove(job) != nil ? wasKnown : stated.allSatisfy { $0.writes.isEmpty || $0.holders.isEmpty }
        return readers.noteSetback(of: index, isHard: isHard)
    }

    /// Returns the writers that must run again before the stage can start.
    func missing(for index: StageIndex, _ writers: CacheMountWriters) -> CacheMountWriters.Rerun {
        var rerun = CacheMountWriters.Rerun()
        for need in needs(of: index, writers) where need.mustRerun {
            rerun.add(resolver(writers).missingWriters(of: need), of: need.cache.id)
        }
        return rerun
    }

    /// Returns all writers of the caches.
    func lostForLinks(in caches: Set<BlobDigest>, _ writers: CacheMountWriters) -> CacheMountWriters.Rerun {
        var rerun = CacheMountWriters.Rerun()
        for last in writers.images.compactMap(\.last) {
            for cache in caches { rerun.add(writers.lineage(upTo: last, cache), of: cache) }
        }
        return rerun
    }
}

extension CacheMountWriters {
    /// Leaves out the stages whose digests are not known yet.
    fileprivate func digests(of stages: [StageIndex]) -> [StageDigest] { stages.compactMap { self[$0].state.digest } }
}

extension CacheMountQuery {
    init(refreshing needs: [CacheMountNeed]) {
        self.init(items: needs.filter { !$0.writes.isEmpty }.map { Item(cache: $0.cache, writes: $0.writes) })
    }
}
