// Nodes that come and go during a build, and what is lost with them.
import Digests
import Reports
import Scheduling
import Stages

extension BuildMachine {
    mutating func join(_ node: NodeArrival) -> [Effect] {
        let isNew = nodeNames.updateValue(node.name, forKey: node.id) == nil && node.capacity.run > 0
        homes.note(node)
        if node.capacity.sharesWork { seenCapabilities.insert(Capabilities(rawValue: node.capacity.capabilities)) }
        let capacity = platforms.note(node)
        let effects = schedule(.nodeJoined(node.id, capacity))
        return isNew && !node.name.isEmpty ? [.report(.detail("node \(node.name) accepts work"))] + effects : effects
    }

    /// A layer that the successor lacks after all is missed, and then built again.
    mutating func handOver(_ node: Scheduler.NodeID, to successor: Scheduler.NodeID) -> [Effect] {
        guard let name = nodeNames[node], let other = nodeNames[successor] else { return [] }
        places.copy(from: node, to: successor)
        return [.report(.detail("node \(name) handed its results over to \(other)"))]
    }

    /// A node that is lost takes with it what it ran, and the layers that nobody else has.
    mutating func leave(
        _ node: Scheduler.NodeID, _ departure: Scheduler.Departure, _ reason: String
    ) -> [Effect] {
        guard let name = nodeNames[node] else { return [] }
        guard departure == .lost else {
            return [.report(.detail("node \(name) no longer accepts work: \(reason)"))]
                + schedule(.nodeLeft(node, departure))
        }
        nodeNames[node] = nil
        homes.forget(node)
        var effects: [Effect] = [.report(.warning("node \(name) was lost: \(reason)"))]
        let waiting = Set(upNext.values)
        for job in running.filter({ $0.node == node && !waiting.contains($0) }).sorted(by: { $0.vertex < $1.vertex }) {
            _ = drop(job)
            troubles[job.vertex] = "node \(name) was lost: \(reason)"
            // Its task waits for an answer that does not come.
            effects += [.report(.stageStopped(title(of: job.vertex))), .stop(job)]
        }
        let layers = phase == .building ? places.remove(node) : []
        if let discarded = discardEarlySteps(onLost: layers) {
            return effects + discarded + schedule(.nodeLeft(node, .lost))
        }
        let loss = loss(of: layers)
        if let stage = loss.beyondMending {
            let reason = "\(title(of: stage)) needs layers that were only on node \(name)"
            return effects + planAgain(reason) + schedule(.nodeLeft(node, .lost))
        }
        for (index, vertex) in loss.gone { effects += makeAgain(index, vertex, "was only on node \(name)") }
        return effects + schedule(.lost(Self.build, loss.gone.map(\.vertex), with: node))
    }

    /// What a build misses when layers are nowhere any more.
    private struct Loss {
        var gone: [(index: StageIndex, vertex: Scheduler.StageIndex)] = []
        /// A remembered step, which no vertex makes; or one that changed no file on top of what is gone, and may change
        /// some on what comes in its stead.
        var beyondMending: StageIndex?
    }

    private func loss(of layers: Set<BlobDigest>) -> Loss {
        var loss = Loss()
        guard !layers.isEmpty else { return loss }
        let needed = neededForOpenImages()
        var shaken = Set<StageIndex>()
        var before = -1
        // An image may follow a later one: what stands on such a stage is seen in the next round.
        while shaken.count > before {
            before = shaken.count
            for index in needed where isShaken(index, by: shaken, layers) { shaken.insert(index) }
        }
        for index in needed where shaken.contains(index) { note(index, layers, shaken, &loss) }
        return loss
    }

    /// Whether something below the stage is gone, or its own layer.
    private func isShaken(_ index: StageIndex, by shaken: Set<StageIndex>, _ layers: Set<BlobDigest>) -> Bool {
        let stage = images[index.image].stages[index.number]
        let state = images[index.image].states[index.number]
        switch state.fate {
        case .remembered(let layer): return layer.map { layers.contains($0.diffID) } ?? false
        case .made(_?, _) where state.id == nil && state.result != nil:
            if let layer = state.result?.layer, layers.contains(layer.diffID) { return true }
        case .follows(let maker): if shaken.contains(maker) { return true }
        case .made(nil, _) where state.id == nil: break
        case .unknown: break
        default: return false
        }
        return stage.inputs.contains(where: shaken.contains)
    }

    private func note(
        _ index: StageIndex, _ layers: Set<BlobDigest>, _ shaken: Set<StageIndex>, _ loss: inout Loss
    ) {
        let stage = images[index.image].stages[index.number]
        let state = images[index.image].states[index.number]
        switch state.fate {
        case .remembered: loss.beyondMending = index
        case .made(let vertex?, _):
            guard let layer = state.result?.layer else { return loss.beyondMending = index }
            // It says nothing on other layers than it was made on. A linked copy stands on its own.
            let ground = stage.work.needsNothingBelow ? stage.sources : stage.inputs
            if layers.contains(layer.diffID) || ground.contains(where: shaken.contains) {
                loss.gone.append((index, vertex))
            }
        default: break
        }
    }

    /// The stages that images which are not done stand on, and those that they follow.
    private func neededForOpenImages() -> [StageIndex] {
        var found: Set<StageIndex> = []
        for (image, state) in images.enumerated() where state.phase == .building {
            for number in state.states.indices {
                found.insert(StageIndex(image: image, number: number))
                if case .follows(let maker) = state.states[number].fate { found.insert(maker) }
            }
        }
        return found.sorted()
    }

    // MARK: Waiting and missing

    /// Nanoseconds that stages wait for a node before the build gives up.
    static let workWaitMax: Int64 = 60_000_000_000
    /// The same for a node that can run them, where the build has seen none: one may only be slow to answer.
    static let capableNodeWaitMax: Int64 = 5_000_000_000

    mutating func tick() -> [Effect] {
        let effects = schedule(.tick)
        guard phase == .building, let progress = scheduler.progress(of: Self.build), progress.ready > 0,
            progress.assigned == 0
        else {
            idle = nil
            return effects
        }
        let since = idle?.since ?? now
        if idle == nil { idle = (now, false) }
        return effects + checkPlacement(after: now.nanoseconds - since.nanoseconds)
    }

    /// A layer that nobody gives although somebody should have it is lost after some tries, and made again.
    mutating func missed(_ layer: BlobDigest, _ job: Job, _ message: String) -> [Effect] {
        troubles[job.vertex] = message
        let report: [Effect] = [.report(.stageStopped(title(of: job.vertex))), .report(.warning(message))]
        guard phase == .building else { return report + finished(job, .failed(retryable: true)) }
        guard misses.noteMiss(of: layer) else {
            scheduler.noteFailures(of: job.vertex, in: Self.build, on: [job.node])
            return report + finished(job, .stopped)
        }
        places.forget(layer)
        if let discarded = discardEarlySteps(onLost: [layer]) { return report + discarded + finished(job, .stopped) }
        let loss = loss(of: [layer])
        let builder = loss.gone.first { images[$0.index.image].states[$0.index.number].result?.layer?.diffID == layer }
        guard loss.beyondMending == nil, let builder else {
            return report + planAgain("a layer of \(title(of: job.vertex)) is lost") + finished(job, .stopped)
        }
        var effects = report
        for (index, vertex) in loss.gone { effects += makeAgain(index, vertex, "is no longer on any node") }
        // The job stands on it: it waits for the layer again.
        effects += schedule(.lost(Self.build, loss.gone.map(\.vertex)))
        let usesAttempt = misses.noteLoss(builtBy: builder.vertex)
        return effects + finished(job, usesAttempt ? .failed(retryable: true) : .stopped)
    }

    /// What a stage was made on is to be had: that it was missed before was a matter of the way to it.
    mutating func forgetMisses(below index: StageIndex) {
        guard !misses.isEmpty else { return }
        for layer in contents(of: index).lazy.flatMap(\.layers) { misses.noteFetch(of: layer.diffID) }
    }

    // MARK: Layers

    /// The order's layers are at the node that made a stage of them; so is what it made.
    mutating func noteLayers(of job: Job, _ index: StageIndex, _ result: StageResult) {
        guard hasOtherNodes else { return }
        // A cache hit needs nothing of what it stands on.
        if !result.isCached { noteGround(of: index, at: job.node) }
        guard let layer = result.layer else { return }
        places.add(layer.diffID, at: job.node)
        // The rest of its shard was ordered before this layer was known.
        var next = upNext[job]
        while let follower = next {
            places.add(user: follower.vertex, of: [layer])
            next = upNext[follower]
        }
    }

    /// What the stage is made on is at the node.
    mutating func noteGround(of index: StageIndex, at node: Scheduler.NodeID) {
        guard hasOtherNodes else { return }
        for layer in contents(of: index).lazy.flatMap(\.layers) { places.add(layer.diffID, alsoAt: node) }
    }

    /// What is published is on the coordinator's own disk, or the repo gives it to that: it is lost with no other node.
    mutating func notePublished(_ index: StageIndex, by vertex: Scheduler.StageIndex) {
        guard hasOtherNodes, let content = content(of: index) else { return }
        places.add(content.layers, givenTo: vertex, alsoAt: Self.ownNode)
    }

    mutating func noteUser(_ vertex: Scheduler.StageIndex, of contents: [StageContent]) {
        guard hasOtherNodes else { return }
        places.add(user: vertex, of: contents.flatMap(\.layers))
    }

    /// Where there is one node only, nothing has to be looked for.
    var hasOtherNodes: Bool { nodeNames.count > 1 || nodeNames[Self.ownNode] == nil }

    /// What the run of a stage looks at.
    private func contents(of index: StageIndex) -> [StageContent] {
        let stage = images[index.image].stages[index.number]
        let below = stage.work.needsNothingBelow ? nil : contentBelow(stage)
        return [below].compactMap { $0 } + stage.sources.compactMap { content(of: $0) }
    }
}
