// Answers a `LayerQuery`.

import BlobExchange
import BlobStore
import Digests
import Layers
import Logging
import MeshProtocol
import RPC

/// `LayerOffers` says in which blob or list this node serves each layer, and compresses a layer if it has no such blob.
/// It leases each layer that it offers.
struct LayerOffers {
    let store: Store
    let logger: Logger

    @concurrent func blobs(for query: LayerQuery) async -> LayerBlobs {
        var blobs: [LayerBlob] = []
        for diffID in query.diffIDs where store.layers.contains(diffID) {
            try? store.pins.leaseLayers([diffID])
            if let listed = list(of: diffID, for: query) {
                blobs.append(listed)
                continue
            }
            if query.isDoubted { checkBlobs(of: diffID) }
            if let record = store.layers.record(of: diffID), record.blobs.isEmpty {
                await store.evictor?.makeSpace(for: record.byteCount)
            }
            if let blob = blob(of: diffID, for: query) { blobs.append(blob) }
        }
        return LayerBlobs(blobs: blobs)
    }

    /// Removes the layer's damaged blobs after a peer got wrong bytes, so that it is compressed again.
    private func checkBlobs(of diffID: BlobDigest) {
        for blob in store.layers.record(of: diffID)?.blobs ?? [] where store.blobs.contains(blob.digest) {
            do {
                try store.blobs.verify(blob.digest)
            } catch { logger.warning("corrupt blob", metadata: ["blob": "\(blob.digest)", "reason": "\(error)"]) }
        }
    }

    /// Returns a blob of the layer, or logs the reason and returns nil. The blob is gzip if the query names no
    /// compression, and also if this node cannot produce the requested one.
    private func blob(of diffID: BlobDigest, for query: LayerQuery) -> LayerBlob? {
        if let blob = query.preferred, store.layers.contains(diffID, as: blob) {
            try? store.pins.leaseBlobs([blob])
            if let size = try? store.blobs.verifiedSize(blob) {
                return LayerBlob(diffID: diffID, blob: blob, byteCount: size)
            }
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

    /// Returns the list of a listed layer, but only to a node, which then fetches the files that it lacks. A client
    /// needs the blob.
    private func list(of diffID: BlobDigest, for query: LayerQuery) -> LayerBlob? {
        guard query.acceptsList, query.diffIDs.count == 1, IncomingCall.current?.peer.role == .node,
            let list = try? ListedLayer(diffID, in: store.layers)?.list(), let record = store.layers.record(of: diffID)
        else { return nil }
        var answer = LayerBlob(diffID: diffID, blob: diffID, byteCount: record.byteCount)
        answer.list = list.encoded
        for digest in record.byteCount < PeerLayers.splitBytesMin ? [] : list.contents {
            guard let size = store.blobs.size(digest), size >= PeerLayers.splitBytesMin else { continue }
            answer.largeContents.append(SizedBlob(digest: digest, byteCount: size))
        }
        return answer.list?.count ?? 0 <= LayerBlob.listBytesMax ? answer : nil
    }
}
