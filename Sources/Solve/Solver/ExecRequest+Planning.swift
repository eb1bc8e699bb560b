// The request for one stage of a build.
import Digests
import Stages

extension ExecRequest {
    /// Nil when what the stage is built on is not there.
    ///
    /// - Parameter shard: the stages that the same node makes before it.
    init?(_ index: StageIndex, after shard: [StageIndex], in machine: BuildMachine) {
        let image = machine.images[index.image]
        let stage = image.stages[index.number]
        let state = image.states[index.number]
        var parent = StageContent(root: .scratch)
        var awaited = [AwaitedLayer]()
        if let below = stage.parent {
            guard let open = machine.openContent(of: below, after: shard) else { return nil }
            (parent, awaited) = open
        }
        var sources: [StageIndex: StageContent] = [:]
        for source in stage.sources {
            guard let open = machine.openContent(of: source, after: shard, source: source) else { return nil }
            sources[source] = open.content
            awaited += open.awaited
        }
        self.init(
            stage: index, title: stage.title, digest: state.digest, work: stage.work, parent: parent, sources: sources,
            isRemembered: stage.publicity == .step,
            origins: stage.origins?.resolved(image.namer.text)
                ?? StepOrigins(platform: stage.rule.platform, below: [], sources: [:]),
            holders: machine.places.holders(of: [parent] + sources.values), awaited: awaited)
        ignoresCache = stage.ignoresCache
        refreshedAt = state.refreshedAt
        taint = StepTaint(below: index, in: machine)
        isFinal = image.isFinalStep(index.number)
        guard !stage.caches.isEmpty else { return }
        layerOrigins = LayerOrigins(below: index, in: machine)
        invocation = machine.request.bakeID.map { BlobDigest(of: Array($0.utf8)) } ?? machine.request.id
    }
}

extension StepTaint {
    /// The union of the taints of a stage's inputs. A record has those of its own inputs, so the search ends there.
    fileprivate init(below index: StageIndex, in machine: BuildMachine) {
        let image = machine.images[index.image]
        self = .clean
        var open = image.stages[index.number].inputs.map(\.number)
        var seen = Set(open)
        while let number = open.popLast() {
            if image.states[number].isSettled, let record = image.stepRecord(number, images: { machine.images[$0] }) {
                formUnion(record.taint)
                continue
            }
            audience = min(audience, image.stages[number].work.audience)
            open += image.stages[number].inputs.map(\.number).filter { seen.insert($0).inserted }
        }
    }
}

extension ImageState {
    fileprivate func isFinalStep(_ number: Int) -> Bool {
        last != nil && dependents.isEmpty && !stages[(number + 1)...].contains { $0.work.changesFiles }
    }
}
