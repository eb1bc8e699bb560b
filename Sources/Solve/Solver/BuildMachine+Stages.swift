// Published stages: each is reused, follows another with its key, or is built and published after its parent.
import Digests
import Reports
import Scheduling
import Stages

extension BuildMachine {
    /// Settles every stage that has its digest and whose published inputs are settled.
    ///
    /// A stage is built only while nothing of its image is pending: a choice that is taken back takes all that was chosen
    /// on top of it with it, and nothing that was built.
    mutating func settleReady(_ image: Int) -> [Effect] {
        var effects: [Effect] = []
        while phase == .building, images[image].phase == .building {
            let ready = images[image].takeReady()
            guard !ready.isEmpty else { break }
            for number in ready where images[image].phase == .building {
                effects += settle(StageIndex(image: image, number: number))
            }
        }
        return effects
    }

    private mutating func settle(_ index: StageIndex) -> [Effect] {
        switch lookUp(index) {
        case .hit(let published):
            choose(published.id, for: index)
            return confirm(index, published)
        case .pending(let likely, let questions):
            choose(likely, for: index)
            images[index.image].pending += 1
            return ask(questions, for: index)
        case .miss:
            guard images[index.image].pending > 0 else { return settleMiss(index) }
            images[index.image].postponed.append(index.number)
            return []
        }
    }

    private mutating func choose(_ id: StageID, for index: StageIndex) {
        images[index.image].settle(index.number, .reused(id))
        images[index.image].chosen(index.number, imageName: request.repo + ":" + id.description)
    }

    /// The stage is in the repo as it was chosen.
    mutating func confirm(_ index: StageIndex, _ published: PublishedStage) -> [Effect] {
        let title = title(of: index)
        images[index.image].states[index.number].lookup = nil
        images[index.image].states[index.number].published = published
        images[index.image].states[index.number].record = StageRecord(
            reused: published.facts, name: title.keyword, source: repos.copied.contains(published.id) ? .secondary : nil
        )
        return [.report(.stageReused(title, published.facts))]
    }

    private mutating func settleMiss(_ index: StageIndex) -> [Effect] {
        guard let key = images[index.image].key(of: index.number) else { return [] }
        let stage = images[index.image].stages[index.number]
        // Expanding may refine the record, so even a check must, where a candidate has one.
        if stage.isDeferred, request.mode != .check || repos.hasRecords(of: key.digest) {
            return expandDeferred(index.image)
        }
        if request.mustFind(stage) { return miss(index.image, stage.title, key.digest) }
        if let maker = makers[key] {
            images[index.image].settle(index.number, .follows(maker))
            if let published = images[maker.image].states[maker.number].published {
                return share(published, with: index)
            }
            follow(maker, index)
            return []
        }
        let questions = askCaches(index.image, withSteps: stage.collectsSteps)
        guard questions.isEmpty else {
            images[index.image].postponed.append(index.number)
            return questions
        }
        makers[key] = index
        return build(index)
    }

    /// Gives the stage its vertices: those of its steps, one to run it where it changes files, as soon as there is
    /// something to run it on (`BuildRequest.runsAhead`), and one to publish it, after its parent.
    private mutating func build(_ index: StageIndex) -> [Effect] {
        let stage = images[index.image].stages[index.number]
        var batch = Scheduler.StageBatch(first: vertices.next)
        let effects = stage.collectsSteps ? planSteps(upTo: stage.inputs, of: index.image, &batch) : []
        guard !request.mode.isPlan else {
            images[index.image].settle(index.number, .made(run: nil, publish: nil))
            return effects
        }
        var run: Scheduler.StageIndex?
        var before = stage.collectsSteps ? vertices(before: stage.inputs) : []
        if stage.work.changesFiles {
            let published = request.runsAhead ? [] : publications(before: stage.inputs)
            let vertex = addRun(index, after: vertices(before: stage.inputs) + published, &batch)
            run = vertex
            before = [vertex]
        }
        images[index.image].underWay += 1
        batch.append(publishWork(index), parents: before + publications(before: stage.inputs))
        let publish = vertices.append(.publish(index))
        images[index.image].settle(index.number, .made(run: run, publish: publish))
        // All at once: what goes first depends on all that waits for it.
        return effects + schedule(.stagesAdded(Self.build, batch))
    }

    mutating func addRun(
        _ index: StageIndex, after parents: [Scheduler.StageIndex], _ batch: inout Scheduler.StageBatch
    ) -> Scheduler.StageIndex {
        var work = runWork(index)
        if carryover.caches.dependsOnWrites(index, cacheWriters) { work.chainable = false }
        let partners = cacheWriters.partnerRuns(of: index).filter { !parents.contains($0) }
        let vertex = batch.append(work, parents: parents + partners, held: ground(below: index).held)
        carryover.caches.add(index, vertex: vertex, cacheWriters)
        if let benefit = carryover.caches.benefit(of: index, cacheWriters) { batch.setBenefit(benefit, of: vertex) }
        images[index.image].underWay += 1
        return vertices.append(.run(index))
    }

    /// A stage was published: what waited for its tag can be named. The caller advances the image.
    ///
    /// - Parameter isAsMade: its files are those that stages on top of it were built on meanwhile.
    mutating func take(
        _ index: StageIndex, _ published: PublishedStage, _ record: StageRecord, isAsMade: Bool = true
    ) -> [Effect] {
        images[index.image].isNew = true
        // What is named by it is placed by where its layer is now.
        grounds[index.image] = nil
        images[index.image].states[index.number].published = published
        images[index.image].states[index.number].record = record
        images[index.image].chosen(index.number, imageName: published.facts.name)
        // Before anything is begun on the new files.
        return isAsMade ? [] : makeAgain(above: index)
    }

    /// `follower` gets what its maker published. One that collects steps has no other line in the log.
    mutating func share(_ published: PublishedStage, with follower: StageIndex) -> [Effect] {
        let stage = images[follower.image].stages[follower.number]
        let effects = take(follower, published, StageRecord(reused: published.facts, name: stage.title.keyword))
        return (stage.collectsSteps ? [.report(.stageReused(stage.title, published.facts))] : []) + effects
    }
}
