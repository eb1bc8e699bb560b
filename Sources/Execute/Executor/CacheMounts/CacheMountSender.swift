// Locks a copy of a cache mount against steps, and reads it for other nodes.
import BlobStore
import Layers
package import Mirroring
import Sandbox
package import Stages
import Synchronization
import Tasks

/// `FrozenCopy` keeps all steps off a copy while the object lives. A copy that was read during a step could keep half
/// of a write for ever.
package final class FrozenCopy: Sendable {
    let entry: CacheMountCopies.Entry
    package let listing: TreeListing
    private let lease: CacheMounts.Lease
    private let folder: CacheMountDirectory

    fileprivate init(
        _ entry: CacheMountCopies.Entry, _ listing: TreeListing, _ lease: CacheMounts.Lease,
        in folder: CacheMountDirectory
    ) {
        self.entry = entry
        self.listing = listing
        self.lease = lease
        self.folder = folder
    }

    package var state: CacheMountCopy { entry.copy }

    /// The encoded `CopyHeader`, which `CacheMountReceiver` takes.
    package var header: [UInt8] { CopyHeader(of: entry, in: folder).encoded }

    /// - Parameter request: `CacheMountReceiver.request`.
    package func contents(_ request: [UInt8]) throws -> ContentReader {
        try ContentReader(listing, at: Directory(duplicating: lease.descriptor), request: request)
    }
}

/// `CacheMountSender` finds an idle copy that covers a request, and freezes it. Concurrent requests for one copy share its
/// lock and its listing.
package final class CacheMountSender: Sendable {
    private struct Shared: Sendable {
        weak var copy: FrozenCopy?
    }

    private static let patienceMax: Int64 = 120_000

    private let copies: CopyStore
    /// Nodes that fetch one copy at the same time share its lock and its listing.
    private let frozen = Mutex<[CacheMountCopies.Place: Shared]>([:])
    private let scans = SingleFlight<CacheMountKey>()

    init(_ copies: CopyStore) { self.copies = copies }

    /// Freezes an idle copy that covers the need. If all are in use, it keeps new steps off one of them and waits up to
    /// the need's `patience`.
    package func freeze(_ request: CacheMountRequest) async throws -> FrozenCopy {
        let mounts = try copies.mounts()
        if request.need.writes.isEmpty { try requireGain(request) }
        let deadline = ContinuousClock.now + .milliseconds(min(max(request.need.patience, 0), Self.patienceMax))
        var attempt = try await scans.run(request.key) { try freezeIdle(request, mounts) }
        if let copy = attempt.copy { return copy }
        return try await copies.gating(attempt.busy) {
            while ContinuousClock.now < deadline {
                try await Task.sleep(for: HostCacheMounts.lockInterval)
                attempt = try await scans.run(request.key) { try freezeIdle(request, mounts) }
                if let copy = attempt.copy { return copy }
            }
            throw CacheMountUnavailable("a running step is using it")
        }
    }

    /// A copy that a step only wants in order to start warm must move in less time than it saves.
    private func requireGain(_ request: CacheMountRequest) throws {
        let found = try copies.update(request.key, directory: request.directory) {
            $0.candidates(for: request.need, in: request.directory, step: nil)
        }
        guard let warmest = found.max(by: { $0.usedAt < $1.usedAt }) else { return }
        guard try CopyScanner(copies).moveTime(of: warmest, in: request.key) < request.need.saving else {
            throw CacheMountUnavailable("moving it would take longer than it saves")
        }
    }

    private func freezeIdle(
        _ request: CacheMountRequest, _ mounts: CacheMounts
    ) throws -> (copy: FrozenCopy?, busy: CacheMountCopies.Place) {
        try CopyCheckpoints(copies, request.key).catchUp(directory: request.directory, in: mounts)
        var shared = FrozenCopy?.none
        var taken = (entry: CacheMountCopies.Entry, lease: CacheMounts.Lease)?.none
        let place = try copies.update(request.key, directory: request.directory) { record in
            var found = record.candidates(for: request.need, in: request.directory, step: nil)
            if request.need.writes.isEmpty { found.sort { $0.usedAt < $1.usedAt } }
            guard let first = found.first else { throw CacheMountUnavailable("it has no such copy") }
            // A request for writes takes the least recently used copy, since a spare keeps no step waiting. Any other
            // takes the warmest.
            for entry in found.reversed() where entry.copy.isComplete == first.copy.isComplete {
                shared = frozen.withLock { $0[entry.place]?.copy }
                if shared == nil, let lease = try copies.lease(entry.place, exclusive: true, of: &record, in: mounts) {
                    taken = (entry, lease)
                }
                if shared != nil || taken != nil { break }
            }
            return first.place
        }
        guard let (entry, lease) = taken else { return (shared, place) }
        let listing = try CopyScanner(copies).scan(entry.place, lease).listing
        let copy = FrozenCopy(entry, listing, lease, in: copies.store.cacheFolder)
        frozen.withLock { $0 = $0.filter { $0.value.copy != nil }.merging([entry.place: Shared(copy: copy)]) { $1 } }
        return (copy, place)
    }
}
