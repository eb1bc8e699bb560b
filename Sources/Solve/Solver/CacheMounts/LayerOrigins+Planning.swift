// Finds the origins of the layers that a step with cache mounts sees.
import Digests
import Images
import Reports
import Stages

extension LayerOrigins {
    /// The result does not depend on which stages are cache hits, since a mount compares it from build to build.
    init(below index: StageIndex, in machine: BuildMachine) {
        self.init()
        let image = machine.images[index.image]
        for top in image.stages[index.number].inputs {
            let chain = image.chain(upTo: top)
            // The layers of another image of the build may hold sources.
            let hasBase = machine.unpublishedContent(of: chain[0]) == nil && machine.cacheWriters.imageBelow(top) == nil
            var below: BlobDigest?
            for stage in chain {
                let published = image.states[stage.number].published?.layers
                let made = machine.layer(of: stage).flatMap(\.self)?.diffID
                let layer = published.map { $0.last == below ? nil : $0.last } ?? made
                below = layer ?? below
                switch image.origin(of: stage) {
                case .base where hasBase:
                    base.formUnion(published ?? image.stages[stage.number].baseLayers + [layer].compactMap(\.self))
                case .context:
                    if let layer { contexts.insert(layer) }
                    if layer == nil, let maker = machine.maker(of: stage) { awaitedContexts.insert(maker) }
                case .base, .other: break
                }
            }
        }
    }
}

extension ImageState {
    /// Returns the stage and all that it is built on, lowest first.
    fileprivate func chain(upTo top: StageIndex) -> [StageIndex] {
        sequence(first: top) { stages[$0.number].parent }.reversed()
    }

    /// A copy from a stage that only collects contexts counts as a context itself.
    fileprivate func origin(of index: StageIndex) -> LayerOrigin {
        let stage = stages[index.number]
        if let origin = stage.layerOrigin { return origin }
        if case .base = stage.work { return .base }
        guard case .copy(let copy) = stage.work else { return .other }
        guard case .stage(let source) = copy.source else { return copy.remoteFiles.isEmpty ? .context : .other }
        let writers = chain(upTo: source).filter {
            switch stages[$0.number].work {
            case .run, .copy, .stapel: true
            case .config, .base, .makeDirectory, .collect: false
            }
        }
        let collects =
            !writers.isEmpty
            && writers.allSatisfy { !stages[$0.number].work.copiesFromStage && origin(of: $0) == .context }
        return collects ? .context : .other
    }
}

extension Stage {
    /// The layers of the registry image that the stage stands for, or that a linked target is built on.
    fileprivate var baseLayers: [BlobDigest] {
        guard case .base(let base) = work else { return [] }
        return (base.linked.map(\.base) ?? base)?.config.diffIDs ?? []
    }
}
