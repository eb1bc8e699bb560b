// In which stages of the registry a build finds its layers: what was uploaded for a stage that lost is given to nobody.
import Digests
import Stages
import Synchronization

/// As `LayerFetcher` remembers them.
final class PublishedPlaces: Sendable {
    private let world: SimulatedWorld
    private let stages = Mutex<[BlobDigest: StageID]>([:])

    init(_ world: SimulatedWorld) { self.world = world }

    /// The stage that was to have these layers is `stage`, by everybody's decision.
    func note(_ layers: [LayerID], in stage: StageID) {
        stages.withLock { stages in for layer in layers { stages[layer.diffID] = stage } }
    }

    /// Nil when the layer was never published, or another builder's stage won that has other layers.
    func stage(with layer: BlobDigest) -> StageID? {
        guard let stage = stages.withLock({ $0[layer] }) else { return nil }
        if world.has(layer, in: stage) { return stage }
        world.say("the layer \(layer.short) is not in \(stage), which was published in its stage's place")
        return nil
    }
}
