// Brings one layer from one node into the store: as a blob, or as a list and the files that the store lacks.

import BlobStore
import Digests
import Layers
import Logging
import MeshProtocol
import NodeState
import Reports
import SystemPackage
import Tasks

struct LayerDownload {
    let peers: PeerLayers
    let holder: PeerLayers.Holder
    /// The holder gave wrong bytes before, and is the only source now.
    let isDoubted: Bool
    let report: @Sendable (BuildEvent) -> Void

    /// Requests that need one listed layer at once wait for the first of them.
    private static let lists = SingleFlight<[String]>()

    private var store: Store { peers.store }

    /// False when the holder does not give it.
    func fetch(_ diffID: BlobDigest, acceptsList: Bool) async throws -> Bool {
        guard let blob = try await peers.blob(of: diffID, at: holder, isDoubted: isDoubted, acceptsList: acceptsList)
        else { return false }
        if acceptsList, blob.list != nil {
            let isAdded = try await Self.lists.run([store.root.string, diffID.hex]) {
                try await withTaskExecutorPreference(peers.threads) {
                    store.layers.contains(diffID) ? true : try await addList(of: blob)
                }
            }
            return isAdded ? true : try await fetch(diffID, acceptsList: false)
        }
        guard try await download(blob.blob, size: blob.byteCount) else { return false }
        try await withTaskExecutorPreference(peers.threads) {
            try store.layers.add(blob.blob, expecting: diffID) { try Task.checkCancellation() }
        }
        return true
    }

    private func download(_ blob: BlobDigest, size: Int64) async throws -> Bool {
        try store.pins.leaseBlobs([blob])
        await store.evictor?.makeSpace(forUnpacking: size)
        let sources = isDoubted ? [holder] : await peers.blobs.sources(of: blob, size: size, beside: holder)
        return try await peers.blobs.fetch(blob, size: size, from: sources, isWhole: isDoubted, report)
    }

    /// False if the holder lacks a file, or the list and the files do not give the layer.
    private func addList(of layer: LayerBlob) async throws -> Bool {
        do {
            guard let list = layer.list.flatMap(LayerList.init(encoded:)) else {
                throw LayerError.damaged(reason: "its list is invalid")
            }
            let draft = try ListedLayerDraft(list, in: store.layers)
            // The second round fetches the files that were damaged here.
            for _ in 0..<2 {
                guard try await download(draft.missingContents, of: layer) else { return false }
                if try draft.finish(expecting: layer.diffID) != nil { return true }
            }
        } catch let error as LayerError where !error.isDiskFull {
            peers.logger.warning("listed layer rejected", metadata: ["peer": "\(holder.name)", "reason": "\(error)"])
        }
        return false
    }

    private func download(_ contents: [BlobDigest], of layer: LayerBlob) async throws -> Bool {
        let sizes = Dictionary(layer.largeContents.map { ($0.digest, $0.byteCount) }) { first, _ in first }
        for digest in contents {
            if let size = sizes[digest], try await !download(digest, size: size) { return false }
        }
        let small = contents.filter { sizes[$0] == nil }
        guard !small.isEmpty else { return true }
        let files = FileDownload(from: holder.address, over: peers.links, into: store)
        guard
            let count = try await peers.blobs.turns.run(
                "", { try await files.fetch(small, progress: peers.blobs.fetched.add) })
        else { return false }
        report(.transferred(Transfer(.pull, subject: holder.name, blob: layer.diffID), byteCount: count, total: count))
        return true
    }
}
