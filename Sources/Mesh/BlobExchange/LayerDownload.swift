// Brings one layer from one node into the store: as a blob, or as a list and the files that the store lacks.

import BlobStore
import Digests
import Layers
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
    func fetch(_ diffID: BlobDigest, acceptsList: Bool) async throws -> Bool {
        guard let blob = try await peers.blob(of: diffID, at: holder, isDoubted: isDoubted, acceptsList: acceptsList)
        else { return false }
        if acceptsList, let list = blob.list {
            if try await withTaskExecutorPreference(peers.threads, operation: { try await add(list, as: diffID) }) {
                return true
            }
            return try await fetch(diffID, acceptsList: false)
        }
        guard try await download(blob) else { return false }
        try await withTaskExecutorPreference(peers.threads) {
            try store.layers.add(blob.blob, expecting: diffID) { try Task.checkCancellation() }
        }
        return true
    }

    private func download(_ blob: LayerBlob) async throws -> Bool {
        try store.pins.leaseBlobs([blob.blob])
        await store.evictor?.makeSpace(forUnpacking: blob.byteCount)
        let sources = isDoubted ? [holder] : await peers.sources(of: blob.blob, size: blob.byteCount, beside: holder)
        return try await peers.fetch(blob.blob, size: blob.byteCount, from: sources, isWhole: isDoubted, report)
    }

    /// False if the holder lacks a file, or the list and the files do not give the layer.
    private func add(_ encoded: [UInt8], as diffID: BlobDigest) async throws -> Bool {
        do {
            guard let list = LayerList(encoded: encoded) else {
                throw LayerError.damaged(reason: "its list is invalid")
            }
            let draft = try ListedLayerDraft(list, in: store.layers)
            // The second round fetches the files that were damaged here.
            for _ in 0..<2 {
                let files = FileDownload(from: holder.address, over: peers.links, into: store)
                peers.note(fetched: try await files.fetch(draft.missingContents))
                if try draft.finish(expecting: diffID) != nil { return true }
            }
        } catch let error as StoreError where error.isDiskFull {
            throw error
        } catch  where !(error is CancellationError) && !PeerLayers.isLostLink(error) {
            peers.logger.warning("listed layer rejected", metadata: ["peer": "\(holder.name)", "reason": "\(error)"])
        }
        return false
    }
}
