// Whether the result of another run can stand for a request.
package import Digests
import Images

extension ExecRequest {
    /// Whether the record was built on, and read, exactly the layers of this request.
    package func accepts(_ step: StepRecord) -> Bool {
        guard let sources = sourceChains, sources == step.sources else { return false }
        return switch step.base {
        case .anything: true
        case .chain(let chain): parent.layerChain.map { $0 == chain } ?? false
        }
    }

    /// The record of a run of this request that gives `layer`. Nil if the request does not name all its input layers.
    package func step(making layer: LayerID?) -> StepRecord? {
        guard let sources = sourceChains else { return nil }
        if work.needsNothingBelow { return StepRecord(layer: layer, on: .anything, reading: sources) }
        return parent.layerChain.map { StepRecord(layer: layer, on: .chain($0), reading: sources) }
    }

    /// The chains of layers of the stages that it reads, in the order in which its work names them; nil when one can't be
    /// told from the order.
    package var sourceChains: [BlobDigest?]? {
        var chains: [BlobDigest?] = []
        for stage in work.sourceStages {
            guard let content = sources[stage], let chain = content.layerChain else { return nil }
            chains.append(chain)
        }
        return chains
    }
}

extension StageContent {
    /// The chain of its layers; nil when its root is known by name only.
    var layerChain: BlobDigest?? {
        let root: BlobDigest?
        switch self.root {
        case .scratch: root = nil
        case .base(let base): root = .chain(base.config.diffIDs)
        case .published: return nil
        }
        return .some(layers.reduce(root) { .chain($1.diffID, on: $0) })
    }
}
