// Keeps the listing of a cache's tags as recent as its readers need it, with few requests.
import Synchronization
import Tasks

/// The lister runs at most one listing at a time, in a task of its own. So a long listing completes even when its
/// lookups time out, and a build can start it before it knows its keys.
final class RemoteCacheLister: Sendable {
    /// Up to this many tags, a listing costs about as much as the request for a marker.
    private static let smallCount = 500
    /// A large listing is renewed after this time, or after `renewalFactor` times its duration if that is longer.
    private static let renewalTime = Duration.seconds(30)
    private static let renewalFactor = 10
    /// A tag that this process wrote counts as listed for this long, because some registries list it late.
    private static let ownTagTime = Duration.seconds(60)

    private struct Flight: Sendable {
        let begunAt = ContinuousClock.now
        let result = SharedAnswer<Result<Void, any Error>>()
        var task: Task<Void, Never>?
    }

    private struct Known: Sendable {
        var listing: RemoteCacheListing
        let begunAt: ContinuousClock.Instant
        let renewalTime: Duration
        /// The listing has all refreshes that were written before this time.
        var checkedAt: ContinuousClock.Instant
    }

    private struct State {
        var known: Known?
        var flight: Flight?
        var own: [(tag: String, writtenAt: ContinuousClock.Instant)] = []
    }

    private let storage: any RemoteCacheStorage
    private let reads: TimedReads
    private let usesMarkers: Bool
    private let state = Mutex(State())

    /// - Parameter usesMarkers: all writers whose entries count add a `RefreshMarker` to each refresh.
    init(_ storage: any RemoteCacheStorage, reads: TimedReads, usesMarkers: Bool) {
        self.storage = storage
        self.reads = reads
        self.usesMarkers = usesMarkers
    }

    deinit { state.withLock { $0.flight?.task }?.cancel() }

    func begin() { _ = flight() }

    /// Returns a listing with all refreshes that were written before `time`, and unless it is large, all other entries
    /// too. With nil, any listing will do.
    func listing(since time: ContinuousClock.Instant?) async throws -> RemoteCacheListing {
        if let known = state.withLock({ $0.known }) {
            if time.map({ known.checkedAt >= $0 }) ?? true { return known.listing }
            if try await lacksNoRefresh(known) { return known.listing }
        }
        while true {
            let flight = flight()
            try await reads.run(of: "listing its tags", spent: flight.begunAt.duration(to: .now)) {
                try await flight.result.value().get()
            }
            if let known = state.withLock({ $0.known }), time.map({ known.begunAt >= $0 }) ?? true {
                return known.listing
            }
        }
    }

    /// Adds a tag that this process has written.
    func note(_ tag: String) {
        state.withLock { state in
            state.own.append((tag, .now))
            state.known?.listing.add(tag)
            state.known?.listing.version += 1
        }
    }

    /// The first marker that did not exist after this call began.
    func unusedMarker() async throws -> RefreshMarker {
        var marker = try await listing(since: nil).marker.next
        while try await exists(marker) { marker = marker.next }
        return marker
    }

    private func lacksNoRefresh(_ known: Known) async throws -> Bool {
        let now = ContinuousClock.now
        let age = known.begunAt.duration(to: .now)
        // A node that was idle waits for the new listing.
        guard usesMarkers, known.listing.count > Self.smallCount, age < known.renewalTime * 4 else { return false }
        if age > known.renewalTime { begin() }
        guard try await !exists(known.listing.marker.next) else { return false }
        state.withLock { if $0.known?.begunAt == known.begunAt { $0.known?.checkedAt = now } }
        return true
    }

    private func exists(_ marker: RefreshMarker) async throws -> Bool {
        try await reads.run { [storage] in try await storage.manifest(at: marker.description) } != nil
    }

    private func flight() -> Flight {
        state.withLock { state in
            if let flight = state.flight { return flight }
            var flight = Flight()
            flight.task = Task { [weak self, storage, reads, flight] in
                do {
                    let tags = try await reads.withinBudget { try await storage.tags() }
                    self?.finish(flight, with: RemoteCacheListing(tags, scope: storage.scope))
                    flight.result.give(.success(()))
                } catch {
                    self?.state.withLock { $0.flight = nil }
                    flight.result.give(.failure(error))
                }
            }
            state.flight = flight
            return flight
        }
    }

    private func finish(_ flight: Flight, with listing: RemoteCacheListing) {
        let renewal = max(Self.renewalTime, flight.begunAt.duration(to: .now) * Self.renewalFactor)
        var known = Known(listing: listing, begunAt: flight.begunAt, renewalTime: renewal, checkedAt: flight.begunAt)
        state.withLock { state in
            state.own.removeAll { $0.writtenAt + Self.ownTagTime < flight.begunAt }
            for (tag, _) in state.own { known.listing.add(tag) }
            known.listing.version = (state.known?.listing.version ?? 0) + 1
            state.known = known
            state.flight = nil
        }
    }
}
