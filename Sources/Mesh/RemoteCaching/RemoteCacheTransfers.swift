// Moves the blobs of one remote cache to and from the store.
import BlobStore
import Digests
import Fetching
import Images
import Linux
import Publishing
import Registry
import Reports
import Tasks

/// Each download is verified against its digest and size. A blob that fails is noted as damaged, so that the next
/// upload replaces it.
final class RemoteCacheTransfers: Sendable {
    private let storage: any RemoteCacheStorage
    private let host: RemoteCacheHost
    private let reads: TimedReads
    private let downloads = SingleFlight<BlobDigest>()

    init(_ storage: any RemoteCacheStorage, on host: RemoteCacheHost, reads: TimedReads) {
        self.storage = storage
        self.host = host
        self.reads = reads
    }

    private var name: String { storage.name }

    /// Afterwards the store has the blob, verified.
    func download(_ blob: RemoteCacheBlob) async throws {
        let store = host.store
        let digest = blob.descriptor.digest
        let size = blob.descriptor.size
        try store.pins.leaseBlobs([digest])
        try await downloads.run(digest) {
            let stored = try? await host.threads.run { try store.blobs.verifiedSize(digest, inProcess: true) }
            if stored == size { return }
            guard size <= BlobDownloader.blobBytesMax else {
                throw RemoteCacheError("a blob has more than \(BlobDownloader.blobBytesMax) bytes")
            }
            await store.evictor?.makeSpace(forUnpacking: size)
            do {
                var writer = try store.blobs.begin(expecting: digest, size: size)
                try await reads.withinBudget {
                    try await storage.read(
                        blob.descriptor, restart: { writer = try store.blobs.begin(expecting: digest, size: size) }
                    ) {
                        try writer.append($0)
                        let transfer = Transfer(.pull, subject: name, blob: digest)
                        host.report(.transferred(transfer, byteCount: writer.size, total: size))
                    }
                }
                _ = try writer.finish()
            } catch {
                if !Task.isCancelled { host.note(blob, isDamaged: true) }
                throw error
            }
        }
    }

    /// Brings the layer to the store. A fault of the cache is a warning, and gives false.
    func fetchLayer(_ blob: RemoteCacheBlob) async throws -> Bool {
        let store = host.store
        try store.pins.leaseLayers([blob.diffID])
        if store.layers.contains(blob.diffID) { return true }
        do {
            try await download(blob)
            try await host.threads.run {
                try store.layers.add(blob.descriptor.digest, expecting: blob.diffID) { try Task.checkCancellation() }
            }
            return true
        } catch  where !StoreError.isDiskFull(error) {
            try Task.checkCancellation()
            host.note(blob, isDamaged: true)
            host.warn("cannot fetch a layer from the cache \(name): \(error)")
            return false
        }
    }

    /// - Parameter source: a cache that has the blob, from which it is mounted or else downloaded; nil for a blob of the store.
    func upload(_ blob: RemoteCacheBlob, from source: RemoteCacheEndpoint? = nil) async throws {
        let descriptor = blob.descriptor
        let isDamaged = host.isDamaged(blob)
        let file = LazyBlob { [host] in
            try await source?.transfers.download(blob)
            try await host.threads.run { try host.store.blobs.verifyInProcess(descriptor.digest) }
            return (OwnedBlob(try host.store.blobs.open(descriptor.digest)), false)
        }
        let transfer = Transfer(.push, subject: name, blob: descriptor.digest)
        let other = isDamaged ? nil : source?.storage.repository
        try await reads.withinBudget {
            try await storage.write(descriptor, mountFrom: other, replacing: isDamaged) { [host] offset, count in
                let piece = try await file.file().read(offset, count)
                if !piece.isEmpty {
                    host.report(.transferred(transfer, byteCount: offset + Int64(piece.count), total: descriptor.size))
                }
                return piece
            }
        }
    }
}
