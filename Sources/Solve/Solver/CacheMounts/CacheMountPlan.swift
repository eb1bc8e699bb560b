// Gives a step's cache mounts what the steps that it depends on wrote there (Dockerfiles.md#cache-mounts).
import Digests
import Reports
import Scheduling
import Stages

/// The part of a round that decides what each step needs, where it should run for that, and when the data counts as lost.
struct CacheMountPlan: Sendable {
    private struct Reader: Sendable {
        var vertex: Scheduler.StageIndex?
        /// Grows each time that a node could not get its data.
        var setbacks = 0
        var hasRun = false
    }

    /// One cache of one stage, as things stand.
    private struct Need {
        let cache: MountedCache
        let lineage: CacheWriters.Lineage
        let writes: [NeededWrite]
        /// Nil while a writer has yet to run, and when the nodes must be asked.
        let holders: CacheLocations.Holders?

        /// False where the writers are those of an image that this build does not make.
        var canRerun: Bool { !lineage.all.isEmpty || lineage.bases.contains { $0.image != nil } }
        var mustRerun: Bool { canRerun && holders?.isOverwritten == true }
    }

    /// From so many setbacks on a step waits for a node that has its data, and from `setbacksMax` on the data is lost.
    private static let setbacksBeforeWaiting = 6
    private static let setbacksMax = 12
    /// A setback that waiting does not cure.
    private static let hardSetback = 4
    /// Milliseconds: what a move costs beside its files, and how long a holder first and at most waits for its steps.
    private static let moveTimeMin: Int64 = 200
    private static let patienceMin: Int64 = 1_000
    private static let patienceMax: Int64 = 60_000
    /// A spare copy delays the holder's own steps by about this at most.
    private static let spareTimeMax: Int64 = 30_000
    /// Each may keep a step that only wants a warm start waiting for an eighth of its saving.
    private static let warmHoldersMax = 2
    private static let hour: Int64 = 3_600_000

    private var table = CacheWriteTable()
    private var locations = CacheLocations()
    private var readers: [StageIndex: Reader] = [:]
    /// By the digest of a writer, the planned stages that need its write.
    private var dependents: [StageDigest: Set<StageIndex>] = [:]
    /// Of the jobs that run.
    private var sent: [BuildMachine.Job: [CacheNeed]] = [:]
    /// Jobs that must not reach their node.
    private var misplaced: Set<BuildMachine.Job> = []
    private var isReleased = false
    var renewals: CacheRenewals

    init(renewals: CacheRenewals = CacheRenewals()) { self.renewals = renewals }

    // MARK: Questions

    mutating func note(_ candidates: [StepCandidate], of image: ImageState) { table.note(candidates, of: image) }

    /// For `uses` of the image's steps, and all writes that these may need.
    func query(_ uses: [CacheUse], of image: Int, _ writers: CacheWriters) -> CacheQuery {
        var (uses, ids) = (Set(uses), [BlobDigest: Set<BlobDigest>]())
        for number in writers.images[image].cacheGraph.caches.indices {
            let index = StageIndex(image: image, number: number)
            for cache in writers.caches(of: index) {
                let lineage = writers.lineage(below: index, cache.id)
                ids[cache.id, default: []].formUnion(lineage.bases.map(\.id))
                for writer in lineage.latest + [index] {
                    ids[cache.id]?.formUnion(table.candidates(writer, writers))
                    uses.formUnion(writers.caches(of: writer).map(\.use))
                }
            }
        }
        let items = ids.sorted { $0.key < $1.key }.prefix(CacheNeed.countMax).map { cache, ids in
            CacheQuery.Item(
                cache: cache, writes: Array(ids.sorted().prefix(CacheCopy.writesMax)),
                generation: renewals.generation(of: cache))
        }
        let sorted = uses.sorted { ($0.cache, $0.step) < ($1.cache, $1.step) }
        return CacheQuery(uses: Array(sorted.prefix(CacheUse.countMax)), items: items)
    }

    /// Gives the query that tells the nodes of a reset, if there is one.
    mutating func note(_ reports: [Scheduler.NodeID: CacheReport], for query: CacheQuery, _ writers: CacheWriters)
        -> CacheQuery?
    {
        table.note(reports, now: writers.now)
        locations.note(reports, for: query, writers)
        guard renewals.note(reports, for: query) else { return nil }
        var next = query
        for index in next.items.indices {
            next.items[index].generation = renewals.generation(of: next.items[index].cache)
        }
        return next
    }

    /// Tells the nodes which of their copies have the writes of a published stage: later builds know only its image ID.
    func alias(_ index: StageIndex, as id: BlobDigest, _ writers: CacheWriters) -> CacheQuery? {
        let graph = writers.images[index.image].cacheGraph
        let mounted = writers[index].stage.collectsSteps ? Array(graph.caches.joined()) : graph.caches(of: index.number)
        let items = Set(mounted.filter(\.isWritable).map(\.id)).sorted().compactMap { cache -> CacheQuery.Item? in
            let lineage = resolved(writers.lineage(upTo: index, cache), cache)
            let writes = lineage.latest.compactMap { write(of: $0, in: cache, writers)?.id }
            var item = CacheQuery.Item(cache: cache, writes: writes, alias: id)
            item.job = writers.job(of: index.image)
            return writes.isEmpty ? nil : item
        }
        return items.isEmpty ? nil : CacheQuery(items: Array(items.prefix(CacheNeed.countMax)))
    }

    /// Ends the reservations of the build and of its links, once.
    mutating func release(_ writers: CacheWriters) -> CacheQuery? {
        let caches = renewals.reserved.sorted()
        guard !isReleased, !caches.isEmpty else { return nil }
        isReleased = true
        let linked = writers.images.flatMap(\.stages).compactMap { $0.linkedImage?.cacheMounts?.build }
        let items = Set(linked + [writers.build]).sorted().flatMap { build in
            caches.map { cache in
                var item = CacheQuery.Item(cache: cache, writes: [])
                item.job = CacheJob(build: build, image: build, platform: "")
                return item
            }
        }
        return CacheQuery(items: Array(items.prefix(CacheNeed.countMax)))
    }

    /// For the builds that link to the image whose last stage this is.
    func linked(to index: StageIndex, _ writers: CacheWriters) -> LinkedCaches {
        renewals.linked(as: writers.job(of: index.image).build, written: writers.written(upTo: index))
    }

    // MARK: Needs

    /// With either writers or one base.
    private func resolved(_ lineage: CacheWriters.Lineage, _ cache: BlobDigest) -> CacheWriters.Lineage {
        guard let base = lineage.bases.first(where: { $0.isWriter || isFound($0.id, in: cache) }) else {
            return CacheWriters.Lineage(latest: lineage.latest, all: lineage.all)
        }
        return CacheWriters.Lineage(bases: [base])
    }

    private func write(of index: StageIndex, in cache: BlobDigest, _ writers: CacheWriters) -> NeededWrite? {
        table.write(of: index, in: cache, writers) { isFound($0, in: cache) }
    }

    private func isFound(_ id: BlobDigest, in cache: BlobDigest) -> Bool {
        locations.wasFound(id, in: cache, generation: renewals.generation(of: cache))
    }

    private func needs(of index: StageIndex, _ writers: CacheWriters) -> [Need] {
        writers.caches(of: index).map { cache in
            let partners = writers.images[index.image].cacheGraph.partners(of: index.number, cache.id).filter {
                write(of: StageIndex(image: index.image, number: $0), in: cache.id, writers) != nil
            }
            let lineage = resolved(writers.lineage(below: index, cache.id, with: partners), cache.id)
            var writes = lineage.latest.compactMap { write(of: $0, in: cache.id, writers) }
            let isKnown = writes.count == lineage.latest.count
            writes += lineage.bases.map { NeededWrite(id: $0.id) }
            var holders = locations.holders(
                of: writes, in: cache.id, generation: renewals.generation(of: cache.id),
                for: writers.job(of: index.image), writers)
            if readers[index]?.setbacks ?? 0 >= Self.setbacksMax { holders = CacheLocations.Holders() }
            return Need(cache: cache, lineage: lineage, writes: writes, holders: isKnown ? holders : nil)
        }
    }

    /// Whether it must begin a shard of its own: its request names writes that are known only when it is ready.
    func dependsOnWrites(_ index: StageIndex, _ writers: CacheWriters) -> Bool {
        needs(of: index, writers).contains { need in
            !need.lineage.latest.isEmpty || !need.writes.isEmpty || renewals.isEmptied(need.cache.id)
                || !writers.images[index.image].cacheGraph.partners(of: index.number, need.cache.id).isEmpty
        }
    }

    mutating func add(_ index: StageIndex, vertex: Scheduler.StageIndex, _ writers: CacheWriters) {
        for cache in writers.caches(of: index) {
            readers[index] = Reader(vertex: vertex)
            let partners = writers.images[index.image].cacheGraph.partners(of: index.number, cache.id)
            let below = writers.lineage(below: index, cache.id).latest
            for writer in below + partners.map({ StageIndex(image: index.image, number: $0) }) {
                if let digest = writers[writer].state.digest { dependents[digest, default: []].insert(index) }
            }
        }
    }

    // MARK: Placement

    func benefit(of index: StageIndex, _ writers: CacheWriters) -> Scheduler.CacheBenefit? {
        let all = needs(of: index, writers)
        guard writers.nodes.count > 1, !all.isEmpty else { return nil }
        let warm = writers.images[index.image].caches.benefit(of: all.filter(\.writes.isEmpty).map(\.cache.use))
        let (workers, setbacks) = (writers.workers, readers[index]?.setbacks ?? 0)
        var (allowed, savings) = (workers, [Scheduler.NodeID: Int64]())
        for need in all where need.writes.isEmpty ? renewals.generation(of: need.cache.id) > 0 : true {
            var able = workers.filter(writers.tracksWrites)
            if !need.writes.isEmpty, let holders = need.holders, !holders.nodes.isEmpty {
                let own = workers.intersection(holders.nodes)
                let mustWait = !own.isEmpty && (holders.senders.isEmpty || setbacks >= Self.setbacksBeforeWaiting)
                able = mustWait ? own : own.union(workers.filter(writers.movesCopies))
                let time = Self.moveTimeMin + holders.moveTime + (setbacks > 1 ? patience(setbacks) : 0)
                let warmth = writers.images[index.image].caches.benefit(of: [need.cache.use])?.savings ?? [:]
                let least = own.map { warmth[$0] ?? 0 }.min() ?? 0
                for node in own {
                    savings[node, default: 0] += (mustWait ? Self.hour : time) * 1_000_000 + (warmth[node] ?? 0) - least
                }
            }
            if !allowed.isDisjoint(with: able) { allowed.formIntersection(able) }
        }
        guard allowed != workers || all.contains(where: { !$0.writes.isEmpty }) else { return warm }
        var benefit = Scheduler.CacheBenefit(
            savings: (savings.isEmpty ? warm?.savings ?? [:] : savings).filter { allowed.contains($0.key) })
        (benefit.needsData, benefit.allowed) = (true, allowed == workers ? nil : allowed)
        return benefit
    }

    private func patience(_ setbacks: Int) -> Int64 { min(Self.patienceMin << min(setbacks, 16), Self.patienceMax) }

    // MARK: Jobs

    /// Adds to the request what the step needs on the job's node. One whose writes were overwritten gets no fallback, so it ends
    /// there unless it is a cache hit.
    mutating func complete(_ order: inout StageOrder, for job: BuildMachine.Job, _ writers: CacheWriters) {
        var salt: [String] = []
        for need in needs(of: order.stage, writers) {
            let holders = need.holders ?? CacheLocations.Holders()
            var stated = CacheNeed(
                cache: need.cache.id, writes: need.writes.prefix(CacheNeed.countMax).map { $0.write(for: job.node) },
                generation: renewals.generation(of: need.cache.id))
            stated.job = self.job(of: order.stage, in: need.cache.id, writers)
            stated.onOverwrite = need.canRerun ? .stop : .fallBack
            if need.writes.isEmpty {
                offerWarmCopies(to: &stated, of: need, order.stage, on: job.node, writers)
            } else if !need.mustRerun {
                let senders = holders.senders.filter { $0 != job.node }.prefix(CacheNeed.holdersMax)
                stated.fallback = holders.isComplete ? .none : holders.nodes.isEmpty ? .empty : .standIn
                stated.holders = senders.compactMap { writers.nodes[$0]?.name }
                stated.patience =
                    senders.contains(where: writers.hasSlots)
                    ? patience(readers[order.stage]?.setbacks ?? 0) : Self.patienceMax
                stated.keepsSpare = holders.senders == [job.node] && wantsSpare(need, on: job.node, writers)
                let canStart =
                    holders.nodes.isEmpty
                    ? writers.tracksWrites(job.node) : writers.movesCopies(job.node) && !senders.isEmpty
                if need.holders == nil || !(canStart || holders.nodes.contains(job.node)) { misplaced.insert(job) }
            }
            order.cacheNeeds.append(stated)
            let below = resolved(writers.lineage(below: order.stage, need.cache.id), need.cache.id)
            salt += below.latest.map { name(of: $0, in: need.cache.id, writers) } + below.bases.map(\.id.hex)
        }
        if !salt.isEmpty { order.cacheSalt = BlobDigest(of: Array(salt.joined(separator: " ").utf8)) }
        if !order.cacheNeeds.isEmpty { sent[job] = order.cacheNeeds }
    }

    private func job(of index: StageIndex, in cache: BlobDigest, _ writers: CacheWriters) -> CacheJob {
        var job = writers.job(of: index.image)
        let (image, digest) = (writers.images[index.image], writers[index].state.digest)
        job.protection = renewals.protections[cache] ?? .none
        job.hasReaders =
            digest.flatMap { dependents[$0] }?.isEmpty == false
            || image.cacheGraph.caches.indices.contains { number in
                number != index.number && image.states[number].result == nil
                    && image.cacheGraph.caches(of: number).contains { $0.id == cache }
                    && image.cacheGraph.writers(below: number, cache).contains(index.number)
            }
        // Readers that are not planned yet.
        if job.protection != .none,
            !image.dependents.isEmpty || image.last == nil || renewals.awaitedByLinks.contains(cache)
        {
            job.hasReaders = true
        }
        return job
    }

    /// A node without the cache fetches it if the holder finds that faster than what it saves.
    private func offerWarmCopies(
        to stated: inout CacheNeed, of need: Need, _ index: StageIndex, on node: Scheduler.NodeID,
        _ writers: CacheWriters
    ) {
        guard writers.movesCopies(node), !renewals.isEmptied(need.cache.id) else { return }
        let savings = writers.images[index.image].caches.benefit(of: [need.cache.use])?.savings ?? [:]
        let warm = savings.filter { $0.key != node && writers.movesCopies($0.key) }.sorted {
            ($0.value, $1.key.raw) > ($1.value, $0.key.raw)
        }
        stated.holders = warm.prefix(Self.warmHoldersMax).compactMap { writers.nodes[$0.key]?.name }
        stated.saving = (warm.first?.value ?? 0) / 1_000_000
        stated.patience = min(stated.saving / 8, Self.patienceMax)
    }

    /// A published writer by what all builds know of it, whether they ran it or reuse it: equal steps above it run once.
    private func name(of writer: StageIndex, in cache: BlobDigest, _ writers: CacheWriters) -> String {
        let (stage, state) = writers[writer]
        guard stage.publicity == .published, stage.linkedImage == nil else {
            return write(of: writer, in: cache, writers)?.id.hex ?? ""
        }
        return (state.digest?.hex ?? "") + (stage.selection.inputs?.hex ?? "")
    }

    /// More steps wait for the write than its only holder has slots.
    private func wantsSpare(_ need: Need, on node: Scheduler.NodeID, _ writers: CacheWriters) -> Bool {
        let waiting = need.lineage.latest.compactMap { writers[$0].state.digest }.flatMap { dependents[$0] ?? [] }
        return Set(waiting).count { readers[$0]?.hasRun == false } > writers.nodes[node]?.capacity.run ?? 0
            && need.holders?.moveTime ?? 0 <= Self.spareTimeMax
            && writers.workers.contains { $0 != node && writers.movesCopies($0) }
    }

    /// Whether the job's node can't get the data, or the nodes must first be asked where it is.
    func isMisplaced(_ job: BuildMachine.Job) -> Bool { misplaced.contains(job) }

    /// Called when the stage has its result. Gives the waiting stages whose placement that changes.
    mutating func noteResult(
        _ result: StageResult, of job: BuildMachine.Job, _ index: StageIndex, _ writers: CacheWriters
    )
        -> [(stage: StageIndex, vertex: Scheduler.StageIndex)]
    {
        guard let needs = sent.removeValue(forKey: job), let digest = writers[index].state.digest else { return [] }
        readers[index]?.hasRun = true
        if writers[index].stage.ignoresCache { renewals.noteRun(of: index, writers) }
        var affected = dependents[digest] ?? []
        for need in needs where !result.isCached {
            let lineage = writers.lineage(below: index, need.cache)
            let before = locations.holders(
                of: need.writes.map { NeededWrite(id: $0.id) }, in: need.cache, generation: need.generation,
                for: need.job, writers)
            if before?.nodes.contains(job.node) != true {
                for digest in lineage.latest.compactMap({ writers[$0].state.digest }) {
                    affected.formUnion(dependents[digest] ?? [])
                }
            }
            let isWriter = writers.images[index.image].cacheGraph.writes(index.number, to: need.cache)
            let write = isWriter ? result.cacheWrite ?? CacheWriteTable.placeholder(digest) : nil
            locations.noteRun(on: job.node, need, wrote: write, moveTime: result.cacheMoveTime)
        }
        return affected.sorted().compactMap { stage in
            readers[stage].flatMap { $0.hasRun ? nil : $0.vertex }.map { (stage, $0) }
        }
    }

    /// The job's node could not get the data, and all nodes were asked again. False when the step can never start:
    /// the data is lost, and only nodes that would give it another copy can run it.
    mutating func noteSetback(
        of job: BuildMachine.Job, _ index: StageIndex, _ reports: [Scheduler.NodeID: CacheReport],
        _ writers: CacheWriters
    ) -> Bool {
        let wasKnown = needs(of: index, writers).allSatisfy { $0.writes.isEmpty || $0.holders != nil }
        let stated = sent[job] ?? []
        let query = CacheQuery(refreshing: stated)
        locations.forget(query, writers)
        locations.note(reports, for: query, writers)
        let isHard =
            misplaced.remove(job) != nil ? wasKnown : stated.allSatisfy { $0.writes.isEmpty || $0.holders.isEmpty }
        readers[index, default: Reader()].setbacks += isHard ? Self.hardSetback : 1
        return readers[index]?.setbacks ?? 0 <= Self.setbacksMax + Self.hardSetback
    }

    /// The writers whose data the job lacked.
    func lost(for job: BuildMachine.Job, _ index: StageIndex, _ writers: CacheWriters) -> CacheWriters.Rerun {
        var rerun = CacheWriters.Rerun()
        for need in sent[job] ?? [] where need.fallback != .none {
            rerun.add(resolved(writers.lineage(below: index, need.cache), need.cache), of: need.cache)
        }
        return rerun
    }

    func overwritten(for index: StageIndex, _ writers: CacheWriters) -> CacheWriters.Rerun {
        var rerun = CacheWriters.Rerun()
        for need in needs(of: index, writers) where need.mustRerun { rerun.add(need.lineage, of: need.cache.id) }
        return rerun
    }

    /// All writers of the caches, whose copies are then kept for the build that asked.
    mutating func lostForLinks(in caches: Set<BlobDigest>, _ writers: CacheWriters) -> CacheWriters.Rerun {
        var rerun = CacheWriters.Rerun()
        for last in writers.images.compactMap(\.last) {
            for cache in caches { rerun.add(writers.lineage(upTo: last, cache), of: cache) }
        }
        renewals.protect(forLinks: caches)
        return rerun
    }
}

extension CacheQuery {
    init(refreshing needs: [CacheNeed]) {
        self.init(items: needs.filter { !$0.writes.isEmpty }.map { Item(cache: $0.cache, writes: $0.writes.map(\.id)) })
    }
}
