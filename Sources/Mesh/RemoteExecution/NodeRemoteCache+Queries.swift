// Answers a client that asks a node for steps of its remote cache.
import BlobStore
import Digests
import Images
import MeshProtocol
import RemoteCaching
import Stages

extension NodeRemoteCache {
    func answer(_ query: StepQuery, by scope: StepScope, on host: NodeHost) async -> CachedSteps {
        var hits = await candidates(for: query.steps, by: scope, since: query.isRepeated ? nil : .now)
        if query.restores {
            hits = host.facts.unpacksLayers ? await host.store.pins.serving { await restore(hits, by: scope) } : []
        }
        var answer = CachedSteps(steps: Dictionary(hits.map { ($0.key, $0.record) }) { $1 })
        answer.repository = repository?.description ?? ""
        answer.hasFailed = hits.isEmpty && hasFailed
        answer.blobs = hits.compactMap { hit in
            guard let layer = hit.record.layer, let blob = blob(of: layer) else { return nil }
            return LayerBlob(diffID: layer.diffID, blob: blob.digest, byteCount: blob.size)
        }
        return answer
    }
}
