// Ready stages that none of the free nodes may run, kept out of the queue until one may.

/// The parked stages with the same requirements. Entries may be out of date, as in every queue.
struct ParkedStages: Sendable {
    let needs: Scheduler.Requirements
    var stages = ReadyHeap()
    /// Some stage has both a native and an emulated duration.
    var hasEmulationCosts = false
}

extension BuildState {
    /// `parked` stays sorted by requirements.
    mutating func park(_ stage: Int) {
        let needs = graph.works[stage].requirements
        let place = parked.firstIndex { $0.needs >= needs } ?? parked.count
        if place == parked.count || parked[place].needs != needs {
            parked.insert(ParkedStages(needs: needs), at: place)
        }
        parked[place].stages.push(stage, rank: graph.stages[stage].rank)
        if graph.works[stage].emulationCost != nil { parked[place].hasEmulationCosts = true }
    }

    /// Moves the most urgent stage of `parked[place]` back into the queue.
    fileprivate mutating func unparkFirst(at place: Int) {
        while let stage = parked[place].stages.popFirst() {
            guard graph.stages[stage].phase == .ready else { continue }
            push(stage)
            break
        }
        if parked[place].stages.isEmpty { parked.remove(at: place) }
    }
}

extension Scheduler {
    /// Of each kind of parked stages for which a node is free, queues one. Called before each assignment: queueing all
    /// would park them again for each slot that becomes free.
    mutating func unpark(_ build: Int) {
        for place in builds[build].parked.indices.reversed() {
            let closed = closedNodes(to: builds[build].parked[place].needs, .run, of: build)
            guard openNodes[SlotClass.run.index].first(from: 0, notIn: closed) != nil else { continue }
            builds[build].unparkFirst(at: place)
        }
    }

    package struct UnsupportedStage: Sendable, Hashable {
        package let stage: StageIndex
        /// Its platform is a cause: no node runs it, or none of those that would take the stage otherwise.
        package let lacksPlatform: Bool
    }

    /// The first ready stage of the build that waits because no node that is there meets its requirements.
    package func unsupportedStage(of id: BuildID) -> UnsupportedStage? {
        guard let build = buildSlots[id] else { return nil }
        let workers = workers.map { nodes[$0].capacity }
        guard workers.contains(where: \.sharesWork) else { return nil }
        for parked in builds[build].parked where ableNodes(for: parked.needs).isEmpty {
            let ready = parked.stages.sorted.first { builds[build].graph.stages[$0].phase == .ready }
            guard let ready else { continue }
            let needs = parked.needs
            let platform = Requirements(capabilities: 0, platforms: needs.platforms)
            let rest = Requirements(capabilities: needs.capabilities)
            return UnsupportedStage(
                stage: StageIndex(Int32(ready)),
                lacksPlatform: workers.contains { $0.meets(rest) } || !workers.contains { $0.isEquipped(for: platform) }
            )
        }
        return nil
    }
}
