// Brings one layer from one node into the store: whole, or as its difference from another layer.

import BlobStore
import Digests
import Logging
import MeshProtocol
import NodeState
import Reports

struct LayerDownload {
    let peers: PeerLayers
    let holder: PeerLayers.Holder
    /// The holder gave wrong bytes before, and is the only source now.
    let isDoubted: Bool
    let report: @Sendable (BuildEvent) -> Void

    private var store: Store { peers.store }

    /// False when the holder does not give it.
    func fetch(_ diffID: BlobDigest, acceptsDelta: Bool) async throws -> Bool {
        guard let blob = try await peers.blob(of: diffID, at: holder, isDoubted: isDoubted, acceptsDelta: acceptsDelta),
            try await download(blob)
        else { return false }
        guard acceptsDelta, let base = blob.base else {
            try await withTaskExecutorPreference(peers.threads) {
                try store.layers.add(blob.blob, expecting: diffID) { try Task.checkCancellation() }
            }
            return true
        }
        if try await add(blob, over: base) { return true }
        return try await fetch(diffID, acceptsDelta: false)
    }

    private func download(_ blob: LayerBlob) async throws -> Bool {
        try store.pins.leaseBlobs([blob.blob])
        await store.evictor?.makeSpace(forUnpacking: blob.byteCount)
        let sources = isDoubted ? [holder] : await peers.sources(of: blob.blob, size: blob.byteCount, beside: holder)
        return try await peers.fetch(blob.blob, size: blob.byteCount, from: sources, isWhole: isDoubted, report)
    }

    /// A missing base is fetched: that costs about as much as the layer, and the holder's next deltas have the same base.
    private func add(_ delta: LayerBlob, over base: BlobDigest) async throws -> Bool {
        try store.pins.leaseLayers([base])
        if !store.layers.contains(base), try await !fetch(base, acceptsDelta: false) { return false }
        do {
            try await withTaskExecutorPreference(peers.threads) {
                try DeltaLayers(of: store.layers).add(delta.blob, over: base, expecting: delta.diffID)
            }
            return true
        } catch  where !(error is CancellationError) {
            peers.logger.warning("delta layer rejected", metadata: ["peer": "\(holder.name)", "reason": "\(error)"])
            return false
        }
    }
}
