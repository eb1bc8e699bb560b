// What stages are made of: put together when it is asked for, so that a long chain is not kept once per stage.
import Digests
import Reports
import Scheduling
import Stages

extension BuildMachine {
    /// The content of `index`, from the nearest root below and the layers since; nil while a layer is not known.
    func content(of index: StageIndex) -> StageContent? { openContent(of: index, after: [])?.content }

    /// The same where layers may be missing that the stages of `shard` make: with what misses.
    func openContent(
        of index: StageIndex, after shard: [StageIndex], source: StageIndex? = nil
    ) -> (content: StageContent, awaited: [AwaitedLayer])? {
        var chain: [StageIndex] = []
        var current: StageIndex? = index
        var content = StageContent(root: .scratch)
        while let place = current {
            // A published stage is what its maker made, on what that stands on: all names below are equal.
            let isPublished = images[place.image].stages[place.number].publicity == .published
            let stage = isPublished ? maker(of: place) ?? place : place
            if let root = root(of: stage) {
                let linked = images[stage.image].stages[stage.number].linkedImage
                content = linked?.content ?? unpublishedContent(of: stage) ?? StageContent(root: root)
                break
            }
            chain.append(stage)
            current = images[stage.image].stages[stage.number].parent
        }
        var awaited: [AwaitedLayer] = []
        for stage in chain.reversed() {
            let definition = images[stage.image].stages[stage.number]
            let below = content.layers.count
            if let layer = layer(of: stage) {
                content.add(layer: layer, of: definition)
                continue
            }
            guard let maker = maker(of: stage), shard.contains(maker) else { return nil }
            content.add(layer: nil, of: definition)
            let line = definition.history.map { _ in content.changes.count - 1 }
            awaited.append(AwaitedLayer(maker: maker, source: source, below: below, line: line))
        }
        return (content, awaited)
    }

    /// The stage whose run makes the layer of `index`.
    func maker(of index: StageIndex) -> StageIndex? {
        switch images[index.image].states[index.number].fate {
        case .made: index
        case .follows(let maker): maker
        case .unknown, .reused, .remembered, .given: nil
        }
    }

    /// The publications of `stages`, and of the images whose names `image` is given; each once.
    func publications(behind stages: [StageIndex], of image: Int, but parent: StageID?) -> [StageID] {
        let read = stages.map { images[$0.image].states[$0.number].id }
        let named = dependencies(of: image).map { Optional($0.id) }
        var found: [StageID] = []
        for case let id? in read + named where id != parent && !found.contains(id) { found.append(id) }
        return found
    }

    /// What `stage` is built on.
    func contentBelow(_ stage: Stage) -> StageContent? {
        guard let parent = stage.parent else { return StageContent(root: .scratch) }
        return content(of: parent)
    }

    private func root(of index: StageIndex) -> ContentRoot? {
        if case .base(let base) = images[index.image].stages[index.number].work { return .base(base) }
        return images[index.image].states[index.number].id.map { .published($0) }
    }

    /// The inner nil: the stage has no layer. The outer one: nobody knows yet.
    func layer(of index: StageIndex) -> LayerID?? {
        guard images[index.image].stages[index.number].work.changesFiles else { return .some(nil) }
        switch images[index.image].states[index.number].fate {
        case .remembered(let layer): return .some(layer)
        case .made: return images[index.image].states[index.number].result.map(\.layer)
        case .follows(let maker): return images[maker.image].states[maker.number].result.map(\.layer)
        case .unknown, .reused, .given: return nil
        }
    }

    /// The vertices after which the contents of `stages` are known: their publications are not waited for.
    ///
    /// A stage that follows another still waits for what lies below itself: a linked copy has the same digest on
    /// different parents.
    func vertices(before stages: [StageIndex]) -> [Scheduler.StageIndex] {
        var found: Set<Scheduler.StageIndex> = []
        var seen: Set<StageIndex> = []
        var open = stages
        while let index = open.popLast() {
            let stage = images[index.image].stages[index.number]
            let state = images[index.image].states[index.number]
            guard !state.isAtHand, state.id == nil, seen.insert(index).inserted else { continue }
            if case .made(let run?, _) = state.fate {
                found.insert(run)
                // What lies below a linked copy may have to be made again without it.
                guard stage.work.needsNothingBelow else { continue }
            }
            if case .follows(let maker) = state.fate { open.append(maker) }
            if let parent = stage.parent { open.append(parent) }
        }
        return found.sorted()
    }

    /// The vertices after which `stages` are in the repo.
    func publications(before stages: [StageIndex]) -> [Scheduler.StageIndex] {
        var found: Set<Scheduler.StageIndex> = []
        for index in stages.map({ maker(of: $0) ?? $0 }) {
            let state = images[index.image].states[index.number]
            if state.id == nil, case .made(_, let publish?) = state.fate { found.insert(publish) }
        }
        return found.sorted()
    }
}
