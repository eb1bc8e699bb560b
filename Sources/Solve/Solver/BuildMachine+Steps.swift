// The steps below a stage that collects them: which are cached, which must run.
import Digests
import Reports
import Scheduling
import Stages

extension BuildMachine {
    mutating func askStepCaches(_ image: Int) -> [Effect] {
        let steps = zip(images[image].stages, images[image].states).filter { stage, state in
            stage.publicity == .step && stage.work.changesFiles && !state.bypassesCache
        }
        images[image].pending += 1
        return [.remember(image: image, steps.compactMap(\.1.digest))]
    }

    mutating func remembered(_ image: Int, _ memories: [NodeMemory]) -> [Effect] {
        images[image].cachedSteps = memories
        carryover.caches.note(memories, of: images[image])
        images[image].pending -= 1
        return advance(image)
    }

    /// Adds a vertex to `batch` for each step that `tops` need and that is neither cached nor run for another image.
    mutating func planSteps(upTo tops: [StageIndex], of image: Int, _ batch: inout Scheduler.StageBatch) -> [Effect] {
        markCached(image)
        var effects: [Effect] = []
        let needed = images[image].neededSteps(upTo: tops)
        for number in Set(images[image].stages.indices).subtracting(needed).sorted() {
            guard case .remembered = images[image].states[number].fate else { continue }
            effects.append(.report(.stepSkipped(images[image].stages[number].title)))
        }
        for number in needed where images[image].stages[number].work.changesFiles {
            if case .remembered = images[image].states[number].fate {
                guard number >= images[image].earlyStageCount else { continue }
                effects.append(.report(.stepRemembered(images[image].stages[number].title)))
            } else {
                planStep(StageIndex(image: image, number: number), &batch)
            }
        }
        return effects
    }

    /// A step is available when its layer is known and what lies below it is available, too. A cached layer counts only
    /// on the layers that it was built on: on a step that was rebuilt, another layer is built.
    private mutating func markCached(_ image: Int) {
        var chains = LayerChains()
        for number in images[image].stages.indices {
            let stage = images[image].stages[number]
            chains.begin(stage)
            // Of an early step.
            if case .remembered(let layer) = images[image].states[number].fate { chains.add(layer) }
            guard stage.publicity == .step, !images[image].states[number].isSettled else { continue }
            let below = stage.parent.map { images[image].states[$0.number] }
            images[image].states[number].isFresh = below?.isFresh ?? false
            guard stage.work.changesFiles else {
                images[image].states[number].isAtHand = below?.isAtHand ?? true
                continue
            }
            guard let key = images[image].key(of: number) else { continue }
            if makers[key] != nil || key.bypassesCache {
                images[image].states[number].isFresh = true
            } else if below?.isAtHand ?? true, !images[image].states[number].isFresh {
                noteCached(key, images[image].cachedSteps ?? [], chains)
            }
            guard let layer = layers[key] else { continue }
            images[image].states[number].fate = .remembered(layer)
            images[image].states[number].isAtHand = below?.isAtHand ?? true
            chains.add(layer)
        }
    }

    /// Nodes may have cached different layers of one step. Of those that fit, the one that was refreshed last counts, or
    /// else the first; and all nodes that have it.
    private mutating func noteCached(_ key: StageKey, _ memories: [NodeMemory], _ chains: LayerChains) {
        let found = memories.compactMap { memory in memory.steps[key.digest].map { (memory, $0) } }
        for (memory, step) in found.sorted(by: { $0.1.refreshedAt > $1.1.refreshedAt }) where chains.fits(step) {
            if layers[key] == nil { layers[key] = .some(step.layer) }
            guard hasOtherNodes, let layer = step.layer, layers[key] == .some(layer) else { continue }
            places.add(layer.diffID, at: memory.node)
        }
    }

    /// Gives the step a vertex, or follows another image's step with the same key.
    private mutating func planStep(_ index: StageIndex, _ batch: inout Scheduler.StageBatch) {
        guard let key = images[index.image].key(of: index.number) else { return }
        if let maker = makers[key] {
            if maker != index { images[index.image].states[index.number].fate = .follows(maker) }
            return
        }
        makers[key] = index
        let inputs = images[index.image].stages[index.number].inputs
        let run = request.mode.isPlan ? nil : addRun(index, after: vertices(before: inputs), &batch)
        images[index.image].states[index.number].fate = .made(run: run, publish: nil)
    }
}
