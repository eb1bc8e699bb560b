// Jobs: orders for workers and for the repo, and what came of them.
import Digests
import Reports
import Scheduling
import Stages

extension BuildMachine {
    /// The orders of one shard; nil when what it is built on is not there, which is never the case.
    mutating func assign(_ jobs: [Job]) -> [Effect]? {
        guard case .publish(let index) = vertices[jobs[0].vertex] else { return assignRuns(jobs) }
        return publishOrder(index).map { order in
            noteUser(jobs[0].vertex, of: [order.content])
            let assigned = assigned(jobs[0], index, .publish, isQueued: true)
            guard images[index.image].target.isPublished else {
                let assembly = AssemblyRequest(replacing: order, in: self)
                return [assigned, .assemble(jobs[0], assembly)]
            }
            return [assigned, .report(.publishStarted(order.title, repo: request.repo)), .publish(jobs[0], order)]
                + publicationBegan(jobs[0], order)
        }
    }

    private mutating func assignRuns(_ jobs: [Job]) -> [Effect]? {
        var orders: [ExecRequest] = []
        for job in jobs {
            guard case .run(let index) = vertices[job.vertex],
                var order = ExecRequest(index, after: orders.map(\.stage), in: self)
            else { return nil }
            carryover.caches.complete(&order, for: job, cacheWriters)
            noteUser(job.vertex, of: [order.parent] + order.sources.values)
            orders.append(order)
        }
        if carryover.caches.isMisplaced(jobs[0]) { return [.relocate(jobs[0], orders[0])] }
        return begun(jobs[0], isQueued: true) + [.run(jobs, orders)]
    }

    /// Said of each stage of a shard when its turn comes.
    private func begun(_ job: Job, isQueued: Bool) -> [Effect] {
        guard case .run(let index) = vertices[job.vertex] else { return [] }
        let kind = StageAssignment.Kind(images[index.image].stages[index.number].work)
        return [assigned(job, index, kind, isQueued: isQueued)]
    }

    private func assigned(_ job: Job, _ index: StageIndex, _ kind: StageAssignment.Kind, isQueued: Bool) -> Effect {
        let image = SolvedImage(state: images[index.image], repos: repos)
        var assignment = StageAssignment(
            kind: kind, node: job.node.raw, nodeName: nodeNames[job.node] ?? "", digest: image.digest(index.number))
        assignment.miss = image.miss(index.number)
        let parents = scheduler.parents(of: job.vertex, in: Self.build)
        if isQueued { assignment.queueTime = queueTimes.wait(of: job.vertex, after: parents, at: now) }
        let needs = images[index.image].target.needs
        assignment.predecessor = queueTimes.predecessor(
            of: job.vertex, parents: parents, image: index.image, needs: needs
        ).map {
            switch vertices[$0] {
            case .run(let stage): StageAssignment.Predecessor(title(of: stage), isPublication: false)
            case .publish(let stage): StageAssignment.Predecessor(title(of: stage), isPublication: true)
            }
        }
        return .report(.assigned(title(of: index), assignment))
    }

    private mutating func publishOrder(_ index: StageIndex) -> PublishRequest? {
        let state = images[index.image].states[index.number]
        let stage = images[index.image].stages[index.number]
        guard let digest = state.digest, let below = contentBelow(stage) else { return nil }
        let content = below.adding(layer: state.result?.layer, of: stage)
        let selection = selection(of: index)
        let labels = stage.resolvedLabels(digest: digest, selection).merging(cacheWriters.labels(of: index)) { $1 }
        var order = PublishRequest(
            stage: index, title: stage.title, digest: digest, content: content, labels: labels,
            parent: selection.parent,
            sources: publications(behind: stage.sources, of: index.image, but: selection.parent),
            holders: places.holders(of: [content]))
        order.selection = selection
        order.form = stage.form
        let target = images[index.image].target
        if target.isPlatformExplicit { order.platform = target.platform }
        return order
    }

    // MARK: Results

    mutating func ran(_ job: Job, _ result: StageResult) -> [Effect] {
        guard !outdated.contains(job) else { return jobFailed(job, "", .stopped) }
        guard case .run(let index) = vertices[job.vertex], running.remove(job) != nil else { return [] }
        noteLayers(of: job, index, result)
        forgetMisses(below: index)
        queueTimes.noteResult(of: job.vertex, in: index.image)
        let follower = upNext.removeValue(forKey: job)
        guard images[index.image].states[index.number].result == nil else {
            return overtaken(job, before: follower)
        }
        let next = follower.map { begun($0, isQueued: false) } ?? []
        let stage = images[index.image].stages[index.number]
        images[index.image].states[index.number].result = result
        images[index.image].states[index.number].node = result.isCached ? "" : nodeNames[job.node] ?? ""
        for (stage, vertex) in carryover.caches.noteResult(result, of: job, index, cacheWriters) {
            placeByCaches(stage, vertex)
        }
        let report = Effect.report(
            result.isCached
                ? .stepRemembered(stage.title)
                : .stageRan(stage.title, duration: result.duration, layerByteCount: result.layer?.byteCount))
        if stage.publicity == .step, let key = images[index.image].key(of: index.number) {
            // On a layer that was lost with its node something may stand already.
            if let known = results[key]?.layer, known != result.layer, places.isUsed(known.diffID) {
                return [report] + planAgain("rebuilding \(stage.title) produced a different layer") + next
                    + finished(job, .done)
            }
            results[key] = (result.layer, result.record)
        }
        images[index.image].underWay -= 1
        let run = MeasuredRun(key: runKey(index), work: stage.work, result: result)
        run.add(to: &carryover.measured, isEmulated: isEmulated(index, on: job.node), isOnMesh: hasOtherNodes)
        return [report] + next + finished(job, .done) + closeIfFailed(index.image)
    }

    /// A copy of it was faster: what its node makes next of the shard stands on other bytes than those that count.
    private mutating func overtaken(_ job: Job, before follower: Job?) -> [Effect] {
        let effects = finished(job, .done)
        guard let follower, drop(follower) else { return effects }
        return effects + [.stop(follower)] + finished(follower, .stopped)
    }

    mutating func published(_ job: Job, _ outcome: PublishOutcome) -> [Effect] {
        guard case .publish(let index) = vertices[job.vertex], running.remove(job) != nil else { return [] }
        let published = outcome.published
        notePublished(index, by: job.vertex)
        queueTimes.noteResult(of: job.vertex, in: index.image)
        let isAdopted = outcome.isAdopted
        var effects: [Effect] = [
            .report(.stagePublished(title(of: index), published.facts, duration: outcome.duration, adopted: isAdopted))
        ]
        let record = images[index.image].record(of: index.number, outcome)
        images[index.image].underWay -= 1
        if !isAdopted { carryover.measured[publishKey(index)] = outcome.duration.wholeNanoseconds }
        // The layer may have been made again while this one was being published. Nothing is built on collected steps
        // before they are published.
        let made = [images[index.image].states[index.number].result?.layer].compactMap { $0 }
        let isAsMade = images[index.image].stages[index.number].collectsSteps || outcome.layers == made
        if isAsMade { effects += announceWrites(of: index, as: published.facts.imageID) }
        effects += publicationEnded(index.image, outcome)
        effects += take(index, published, record, isAsMade: isAsMade) + advance(index.image)
        for follower in followers.removeValue(forKey: index) ?? [] {
            images[follower.image].underWay -= 1
            queueTimes.noteResult(of: job.vertex, in: follower.image)
            effects += share(published, with: follower) + advance(follower.image)
        }
        return effects + finished(job, .done)
    }

    /// A layer that is lost from here on is missed by the delivery, which makes the build start over.
    mutating func assembled(_ job: Job, _ image: FinishedImage) -> [Effect] {
        guard case .publish(let index) = vertices[job.vertex], running.remove(job) != nil else { return [] }
        images[index.image].underWay -= 1
        images[index.image].finished = image
        return [.report(.imageAssembled(title(of: index), byteCount: image.byteCount))]
            + announceWrites(of: index, as: image.key) + close(index.image) + finished(job, .done)
    }

    mutating func began(_ job: Job) -> [Effect] {
        running.contains(job) ? schedule(.started(Self.build, job.node, job.attempt)) : []
    }

    mutating func supply(_ job: Job, _ isUnderWay: Bool) -> [Effect] {
        guard running.contains(job) else { return [] }
        // Should the node die that made them, they are not lost.
        if !isUnderWay, !outdated.contains(job), case .run(let index) = vertices[job.vertex] {
            noteGround(of: index, at: job.node)
        }
        return schedule(.supply(Self.build, job.node, job.attempt, isUnderWay: isUnderWay))
    }

    func title(of vertex: Scheduler.StageIndex) -> StageTitle {
        switch vertices[vertex] {
        case .run(let index), .publish(let index): title(of: index)
        }
    }

    mutating func finished(_ job: Job, _ outcome: Scheduler.Outcome) -> [Effect] {
        schedule(.finished(Self.build, job.vertex, job.node, job.attempt, outcome))
    }

    func title(of index: StageIndex) -> StageTitle { images[index.image].stages[index.number].title }
}

extension StageAssignment.Kind {
    init(_ work: StageWork) {
        self =
            switch work {
            case .run: .run
            case .copy: .copy
            case .stapel(let stapel): stapel.commands == nil ? .copy : .run
            case .makeDirectory: .makeDirectory
            case .config, .base, .collect: .config
            }
    }
}

extension Duration {
    var wholeNanoseconds: Int64 { components.seconds * 1_000_000_000 + components.attoseconds / 1_000_000_000 }
}
