// Tracks the chain of layers up to each stage of an image, as far as a build has chosen its layers.
import Digests
import Images

/// The chains tell whether a cached step was built on the layers that this build has chosen. Call `begin` for every
/// stage in order, and then `add` if the stage's layer is known.
package struct LayerChains: Sendable {
    private var chains: [BlobDigest?] = []
    /// By stage, whether all layers of its chain are known.
    private var isWhole: [Bool] = []
    private var current: Stage?

    package init() {}

    package mutating func begin(_ stage: Stage) {
        current = stage
        if case .base(let base) = stage.work {
            chains.append(.chain(base.config.diffIDs))
            isWhole.append(true)
        } else {
            chains.append(stage.parent.flatMap { chains[$0.number] })
            isWhole.append(!stage.work.changesFiles && stage.parent.map { isWhole[$0.number] } ?? true)
        }
    }

    /// Whether the record agrees with the known layers below the current stage, and with those of the stages that it
    /// reads. A source with unknown layers agrees with any record; `ImageChoice` decides whether that is safe.
    package func fits(_ record: StepRecord) -> Bool {
        let sources = current?.work.sourceStages ?? []
        return record.sources.count == sources.count && record.base.matches(chains[chains.count - 1])
            && (current?.needsExactSources != true || sources.allSatisfy { isWhole[$0.number] })
            && zip(record.sources, sources).allSatisfy { !isWhole[$1.number] || $0 == chains[$1.number] }
    }

    /// Sets the layer of the current stage.
    package mutating func add(_ layer: LayerID?) {
        isWhole[chains.count - 1] = current?.parent.map { isWhole[$0.number] } ?? true
        guard let layer else { return }
        chains[chains.count - 1] = .chain(layer.diffID, on: chains[chains.count - 1])
    }
}
