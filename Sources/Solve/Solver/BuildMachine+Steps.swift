// Decides which of the steps below a collecting stage are cache hits, and which must run.
import Digests
import Reports
import Scheduling
import Stages

extension BuildMachine {
    /// Steps that bypass the cache are looked up too: their results must outdate the cached ones.
    mutating func askStepCaches(_ image: Int) -> [Effect] {
        images[image].pending += 1
        return [.remember(image: image, images[image].stepDigests.compactMap(\.self))]
    }

    mutating func remembered(_ image: Int, _ candidates: [StepCandidate]) -> [Effect] {
        images[image].cachedSteps = candidates
        carryover.caches.note(candidates, of: images[image])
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
        let choice = images[image].chooseSteps(refreshingAt: request.beganAt)
        var chains = LayerChains()
        for number in images[image].stages.indices {
            let stage = images[image].stages[number]
            chains.begin(stage)
            // An early step may be settled already.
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
                noteCached(key, choice.best(number, on: chains), among: choice.choice(of: number).ranked)
            }
            guard let (layer, record) = results[key] else { continue }
            images[image].states[number].fate = .remembered(layer)
            images[image].states[number].cachedRecord = record
            images[image].states[number].isAtHand = below?.isAtHand ?? true
            chains.add(layer)
        }
    }

    /// Takes the best candidate unless another image has chosen one, and notes all nodes that have the layer.
    private mutating func noteCached(_ key: StageKey, _ best: StepCandidate?, among candidates: [StepCandidate]) {
        if results[key] == nil, let best, best.isAvailable { results[key] = (best.record.layer, best.record) }
        guard hasOtherNodes, let layer = results[key]?.layer else { return }
        for each in candidates where each.isAvailable && each.record.layer == layer {
            places.add(layer.diffID, at: each.node)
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

extension ImageState {
    /// Also gives each open step its time of refresh. All steps of one refresh get one time if the clocks allow that.
    fileprivate mutating func chooseSteps(refreshingAt now: Int64) -> ImageChoice {
        let choice = ImageChoice(stages, digests: stepDigests, candidates: cachedSteps ?? [])
        for number in stages.indices where stages[number].publicity == .step && !states[number].isSettled {
            let known = choice.choice(of: number)
            states[number].refreshedAt =
                stages[number].ignoresCache
                ? known.nextRefresh(at: now) : max(known.refreshedAt, stages[number].rerunAt ?? 0)
            states[number].cachedRecord = states[number].bypassesCache ? nil : choice.preferred(number)?.record
        }
        return choice
    }
}
