// A node's layers and files for who asks: what it has, what it lacks, and how it gets that.
import BlobExchange
import BlobStore
import Digests
import Layers
import Logging
package import MeshProtocol
import RPC
import Reports
import Stages

extension NodeHost {
    @concurrent package func layerBlobs(_ query: LayerQuery) async -> LayerBlobs {
        await store.pins.serving { await withTaskExecutorPreference(threads) { await blobs(for: query) } }
    }

    @concurrent private func blobs(for query: LayerQuery) async -> LayerBlobs {
        var blobs: [LayerBlob] = []
        for diffID in query.diffIDs where store.layers.contains(diffID) {
            try? store.pins.leaseLayers([diffID])
            if query.isDoubted { checkBlobs(of: diffID) }
            if let record = store.layers.record(of: diffID), record.blobs.isEmpty {
                await store.evictor?.makeSpace(for: record.byteCount)
            }
            if let blob = blob(of: diffID, for: query) { blobs.append(blob) }
        }
        return LayerBlobs(blobs: blobs)
    }

    /// A peer got wrong bytes: damaged forms of the layer go, and it is compressed anew.
    private func checkBlobs(of diffID: BlobDigest) {
        for blob in store.layers.record(of: diffID)?.blobs ?? [] where store.blobs.contains(blob.digest) {
            do {
                try store.blobs.verify(blob.digest)
            } catch { logger.warning("corrupt blob", metadata: ["blob": "\(blob.digest)", "reason": "\(error)"]) }
        }
    }

    /// Without a compression in the query the answer is gzip: older clients publish it as that. It is gzip, too, when this
    /// node can't make what was asked for. Nil when no blob can be made; the log says why.
    private func blob(of diffID: BlobDigest, for query: LayerQuery) -> LayerBlob? {
        if let blob = query.preferred, store.layers.contains(diffID, as: blob) {
            try? store.pins.leaseBlobs([blob])
            if let size = store.blobs.size(blob) { return LayerBlob(diffID: diffID, blob: blob, byteCount: size) }
        }
        let asked = query.compression.flatMap { CompressionSetting($0) }
        for setting in [asked, .standard].compactMap(\.self) {
            do {
                // A high level takes minutes for a large layer, which stops with the client's build.
                let blob = try store.layers.compressed(diffID, as: setting, cores: setting.threads) {
                    if setting != .standard { try Task.checkCancellation() }
                }
                return LayerBlob(
                    diffID: diffID, blob: blob.digest, byteCount: blob.byteCount, compression: setting.description)
            } catch is CancellationError {
                return nil
            } catch {
                logger.error("failed to serve a layer", metadata: ["layer": "\(diffID)", "reason": "\(error)"])
            }
        }
        return nil
    }

    /// What neither this node nor, where a coordinator asks, any of its peers has.
    @concurrent package func lacking(_ query: NeedsQuery) async -> Lacking {
        await store.pins.serving { await withTaskExecutorPreference(threads) { await lookedFor(query) } }
    }

    private func lookedFor(_ query: NeedsQuery) async -> Lacking {
        let isCoordinator = IncomingCall.current?.peer.role != .node
        // What is said to be here stays for a while.
        try? store.pins.leaseBlobs(query.objects + query.layers.compactMap(\.blob))
        try? store.pins.leaseLayers(query.layers.map(\.diffID))
        var objects = store.blobs.missing(of: query.objects)
        if isCoordinator, !objects.isEmpty { objects = await contexts.bring(objects, takers: query.takers) }
        var layers: [BlobDigest] = []
        // Peers are asked for layers one by one, and by coordinators only: nobody asks for another who asks.
        for layer in isCoordinator ? query.layers : [] where await !bring(layer) { layers.append(layer.diffID) }
        return Lacking(objects: objects, layers: layers)
    }

    /// A layer that is named with a blob counts only when that blob is known to hold it.
    func bring(_ layer: ShippedLayer) async -> Bool {
        guard facts.unpacksLayers else { return false }
        if let blob = layer.blob {
            if store.layers.contains(layer.diffID, as: blob) { return true }
            guard let size = store.blobs.size(blob) else { return false }
            await store.evictor?.makeSpace(forUnpacking: size)
            let (store, threads) = (store, threads)
            let trouble = await withTaskExecutorPreference(threads) { () -> (any Error)? in
                do {
                    try store.layers.unpack(blob, expecting: layer.diffID)
                    return nil
                } catch { return error }
            }
            guard let trouble else { return true }
            logger.warning("layer rejected", metadata: ["layer": "\(layer.diffID)", "reason": "\(trouble)"])
            return false
        }
        if store.layers.contains(layer.diffID) { return true }
        layers.note(layer.holders, have: layer.diffID)
        do {
            return try await layers.bring(LayerName(diffID: layer.diffID, byteCount: layer.byteCount)) { _ in }
        } catch {
            logger.warning("failed to fetch a layer", metadata: ["layer": "\(layer.diffID)", "reason": "\(error)"])
            return false
        }
    }
}
