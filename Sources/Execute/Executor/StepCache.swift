// Looks one step up in all sources just before it would run, and records its result.
import Digests
import Linux
import Reports
package import Stages
import Synchronization

/// `ClaimHolder` names the node that held a step's claim while a request waited for it. The request's cache and its
/// sources share this value.
package final class ClaimHolder: Sendable {
    private let stored = Mutex<StepCandidate.Place?>(nil)

    /// This is nil if the request has not waited.
    package var place: StepCandidate.Place? {
        get { stored.withLock { $0 } }
        set { stored.withLock { $0 = newValue } }
    }
}

/// `StepCache` is one request's access to the step cache. It keeps all records that its lookups have seen, so that its
/// result is never older than those, and a refresh outdates them all.
package final class StepCache: Sendable {
    /// The request, with images in place of published stages so that all its layers are known.
    let order: ExecRequest
    /// These are the step's own key and then its content key. A request without a digest, as from `--verify`, has none.
    let keys: [StageDigest]
    /// There is no content key if the request does not name all its input layers.
    private let contentKey: StageDigest?
    let store: StepStore
    let scope: StepScope
    private let requestedAt = FileTime.present.unixMilliseconds
    private let state: Mutex<(sources: [any StepSource], seen: [StepCandidate])>
    private let mountTaint = Mutex(StepTaint.clean)
    /// Lookups prefer the result of the node that held the claim.
    package let holder = ClaimHolder()

    init(_ order: ExecRequest, contentKey: StageDigest?, store: StepStore, sources: [any StepSource], scope: StepScope)
    {
        let own = order.isRemembered && order.digest != contentKey ? order.digest : nil
        self.order = order
        self.contentKey = contentKey
        keys = [own, contentKey].compactMap(\.self)
        self.store = store
        self.scope = scope
        state = Mutex(([store] + sources, []))
    }

    /// Later lookups ask these sources too.
    package func add(_ sources: (any StepSource)?...) { state.withLock { $0.sources += sources.compactMap(\.self) } }

    /// Returns the result of an earlier run of the same work on the same layers.
    func result() async -> StageResult? {
        let start = ContinuousClock.now
        guard let digest = order.digest, let found = await find(keys, where: order.accepts) else { return nil }
        var record = found.record.signed(nil)
        // The first key of the earlier run belongs to another commit, but its output or mount key is this step's too.
        record.keys = keys + record.keys.dropFirst().filter { !keys.contains($0) }.prefix(StepRecord.keysMax / 2)
        record.taint = taint(reusing: found)
        if mayKeep(found) {
            _ = try? store.saveOwn(record, as: isShared(found) ? keys : keys.filter { $0 != found.key }, by: scope)
        }
        let statement = found.key == digest ? found.record.statement : store.sign(record, as: digest, by: scope)
        return StageResult(record, statement: statement, duration: start.duration(to: .now), isCached: true)
    }

    /// The best current record that fits and can be fetched. One of a peer or remote cache is saved in the store.
    /// A refresh finds none.
    func find(_ keys: [StageDigest], where fits: (StepRecord) -> Bool) async -> StepCandidate? {
        guard !keys.isEmpty else { return nil }
        let listing = await StepListing(of: keys, in: state.withLock { $0.sources }, by: scope)
        state.withLock { $0.seen += listing.candidates }
        guard !order.ignoresCache else { return nil }
        let choice = choice(among: listing.candidates.filter { keys.contains($0.key) })
        for candidate in choice.ranked(following: holder.place, for: order.digest) {
            guard candidate.isAvailable, fits(candidate.record), await listing.fetch(candidate) else { continue }
            var found = candidate
            // The request shows that no secret went into the result, so clients may look it up from now on.
            if found.record.lacksOwner { found.record.taint.audience = taint.audience }
            if found.place != .client, found.place != .store || found != candidate {
                try? store.save(found.record, as: found.key, by: scope)
            }
            return found
        }
        return nil
    }

    func isOwn(_ candidate: StepCandidate) -> Bool { candidate.place != .client && store.isOwn(candidate, by: scope) }

    /// Whether this host may sign the candidate's result for the request's keys. A scope keeps the shared steps that it takes,
    /// since its next job can't look those up.
    func mayKeep(_ candidate: StepCandidate) -> Bool { isShared(candidate) || isOwn(candidate) }

    private func isShared(_ candidate: StepCandidate) -> Bool {
        candidate.record.statement.map { scope.shared.contains($0.partition) } ?? false
    }

    /// Gives a result that a protected ref has just built to all repositories, if its key covers all that the caller
    /// controls. A review shares nothing: it would decide what others download, and the times of their files.
    ///
    /// The step digest stays behind: the node can't check that the input layers are those of the steps that it names.
    func share(_ record: StepRecord) {
        guard CachePartition(name: scope.partition).isProtected, let partition = scope.shared.first, let contentKey,
            record.taint.audience == .buildClass, record.refreshedAt == 0, !record.keys.isEmpty
        else { return }
        var shared = record
        shared.keys = [contentKey] + record.keys.filter { !keys.contains($0) }
        shared.taint = .clean
        _ = try? store.saveOwn(shared, as: shared.keys, by: StepScope(partition: partition))
    }

    /// Adds to the taint of the step's result.
    @Sendable func add(taint: StepTaint) { mountTaint.withLock { $0.formUnion(taint) } }

    var taint: StepTaint {
        guard scope != .owner else { return StepTaint() }
        var taint = order.taint
        taint.formUnion(mountTaint.withLock { $0 })
        return taint
    }

    /// A record that is signed anew names its first signer, so that revoking that node still drops it.
    private func taint(reusing found: StepCandidate) -> StepTaint {
        var taint = taint
        taint.formUnion(found.record.taint)
        if isShared(found), let signer = store.signer(of: found.record) { taint.add([signer]) }
        return taint
    }

    /// Returns the record of a run that has just built `layer`.
    ///
    /// - Parameter more: its mount key or output key.
    func record(of layer: LayerID?, on base: StepBase, more: [StageDigest] = []) -> StepRecord {
        let seen = state.withLock { $0.seen }
        var record = StepRecord(layer: layer, on: base, reading: order.sourceChains ?? [])
        // A staged image leaves the time of a refresh to this host.
        let requested = floor == 0 ? requestedAt : floor
        record.refreshedAt =
            order.ignoresCache
            ? StepChoice([], related: seen).nextRefresh(at: requested) : choice(among: []).refreshedAt
        let earlier = seen.filter { $0.record.layer == layer }.compactMap(\.record.createdAt).min()
        record.createdAt = earlier ?? FileTime.present.unixMilliseconds
        record.keys = keys + more
        record.taint = taint
        return record
    }

    /// Returns this request's record for a layer that was found under its mount key or output key.
    func record(reusing found: StepCandidate) -> StepRecord {
        var record = StepRecord(
            layer: found.record.layer, on: found.record.base, reading: order.sourceChains ?? [],
            refreshedAt: found.record.refreshedAt)
        record.createdAt = found.record.createdAt
        record.cacheWrite = found.record.cacheWrite
        record.keys = keys + [found.key]
        record.taint = taint(reusing: found)
        return record
    }

    private func choice(among candidates: [StepCandidate]) -> StepChoice {
        StepChoice(candidates, related: state.withLock { $0.seen }, floor: floor)
    }

    private var floor: Int64 { min(order.refreshedAt, StepChoice.refreshMax(at: requestedAt)) }
}

extension StageResult {
    init(_ record: StepRecord, statement: StepSignature?, duration: Duration, isCached: Bool) {
        self.init(layer: record.layer, pulledFrom: nil, duration: duration, statement: statement, isCached: isCached)
        self.record = record
        cacheWrite = record.cacheWrite
    }
}
