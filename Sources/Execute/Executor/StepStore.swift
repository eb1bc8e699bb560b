// Reads and writes the records of steps in this host's store.
package import BlobStore
package import Digests
package import Stages

/// `StepStore` gives a build only records that its scope permits and that no revocation has dropped. It never
/// overwrites a record with one from an earlier refresh.
package struct StepStore: StepSource {
    let store: Store
    /// A host that is not a node has none: it signs nothing and trusts its own disk.
    private let witness: (any StepSigner)?
    /// Only a node has one.
    private let refreshes: RefreshLog?
    /// This is called for each record that a build uses or adds. It must not block.
    package var onUse: @Sendable (StepRecord, _ key: StageDigest, StepScope) -> Void = { _, _, _ in }

    package init(store: Store, witness: (any StepSigner)?, refreshes: RefreshLog? = nil) {
        self.store = store
        self.refreshes = refreshes
        self.witness = witness
    }

    /// The same store without `onUse`.
    package var unobserved: StepStore { StepStore(store: store, witness: witness, refreshes: refreshes) }

    /// Returns the layers that a stored record names, for the cleaner, or nil if the bytes are not a record.
    package static func layers(ofRecord bytes: [UInt8]) -> [BlobDigest]? {
        StepRecord(stored: bytes).map { record in record.layer.map { [$0.diffID] } ?? [] }
    }

    /// Returns the records whose layers the store has, and leases those layers.
    package func records(_ keys: [StageDigest], by scope: StepScope) -> [StageDigest: StepRecord] {
        StepChoice.bestRecords(among: candidates(for: keys, by: scope))
    }

    package func candidates(for keys: [StageDigest], by scope: StepScope) -> [StepCandidate] {
        var found = keys.flatMap { key in
            let all = scope.partitions.compactMap { name in
                read(StepScope.key(of: key, name), for: scope).map { (name, $0) }
            }
            // A record without its layer may still outdate those of the next partitions. Neither the copy of another
            // partition's record nor a personal record may hide a refresh in the next ones.
            let last = all.dropLast().firstIndex { name, record in
                hasLayer(record) && record.statement?.partition ?? name == name
                    && !CachePartition(name: name).isPersonal
            }
            return all.prefix(last.map { $0 + 1 } ?? all.count).map {
                StepCandidate($1, as: key, at: .store, by: scope)
            }
        }
        noteUse(found.flatMap { scope.keys(of: $0.key) })
        // The lease comes before the check: a step whose layer was evicted is a cache miss.
        try? store.pins.leaseLayers(found.compactMap { $0.record.layer?.diffID })
        for index in found.indices {
            found[index].isAvailable = hasLayer(found[index].record)
            if found[index].isAvailable, !found[index].record.lacksOwner {
                onUse(found[index].record, found[index].key, scope)
            }
        }
        guard let refreshes else { return found }
        let records = Dictionary(grouping: found, by: \.key)
        return found + keys.flatMap { refreshes.candidates(for: $0, with: records[$0]?.map(\.record) ?? [], by: scope) }
    }

    /// Tells the mesh that the record outdates all earlier ones, so that this holds while the node is away.
    func noteRefresh(by record: StepRecord, in scope: StepScope) {
        refreshes?.note(record.keys.map { .init(key: RefreshLog.key($0, scope.partition), time: record.refreshedAt) })
    }

    /// Saves a record with the signature that it came with.
    package func save(_ record: StepRecord, as key: StageDigest, by scope: StepScope) throws {
        try store.steps.exclusively { try write(record, as: key, by: scope) }
    }

    /// Saves a result of this host, signed for each key. Of processes that build one layer at the same time, the first
    /// decides its time for all.
    @discardableResult
    func saveOwn(_ record: StepRecord, as keys: [StageDigest], by scope: StepScope) throws -> StepRecord {
        guard let first = keys.first else { return record }
        noteUse(keys.map(scope.key))
        let signatures = keys.map { sign(record, as: $0, by: scope) }
        return try store.steps.exclusively {
            var record = record
            if let old = read(scope.key(of: first), for: scope), old.layer == record.layer, let time = old.createdAt {
                record.createdAt = min(time, record.createdAt ?? time)
            }
            for (key, signature) in zip(keys, signatures) { try write(record.signed(signature), as: key, by: scope) }
            return record
        }
    }

    /// Returns nil on a host that is not a node.
    func sign(_ record: StepRecord, as key: StageDigest, by scope: StepScope) -> StepSignature? {
        witness?.statement(of: record, as: key, for: scope.partition)
    }

    /// Returns the node that signed the record, as `StepTaint.actors` names it.
    func signer(of record: StepRecord) -> String? { record.statement.flatMap { witness?.signer(of: $0) } }

    /// Whether this host built the result for the partition of `scope`. Only then may it sign the result for other keys as
    /// it is: another's would outlive the revocation of its producer, or reach classes that do not trust its class.
    func isOwn(_ candidate: StepCandidate, by scope: StepScope) -> Bool {
        guard witness != nil else { return true }
        guard let theirs = candidate.record.statement, let own = sign(candidate.record, as: candidate.key, by: scope)
        else { return false }
        return theirs.certificate == own.certificate && theirs.partition == own.partition
    }

    /// A record without its layer is saved too, unless one as recent has a layer: it outdates older results elsewhere.
    private func write(_ record: StepRecord, as key: StageDigest, by scope: StepScope) throws {
        let storeKey = scope.key(of: key, for: record)
        let old = read(storeKey, for: scope)
        if let old, witness == nil || old.statement?.partition == record.statement?.partition {
            if StepChoice.outdates(old, record) { return }
            if !StepChoice.outdates(record, old), !hasLayer(record), hasLayer(old) { return }
        }
        if old != record { try store.steps.write(storeKey, record.stored) }
        onUse(record, key, scope)
    }

    /// A node ignores an unsigned record: another process on its store may have taken it from anybody.
    private func read(_ storeKey: StageDigest, for scope: StepScope) -> StepRecord? {
        guard let record = store.steps.read(storeKey).flatMap({ StepRecord(stored: $0) }) else { return nil }
        guard let witness else { return record }
        guard let statement = record.statement, scope.permits(record, of: statement.partition) else { return nil }
        return witness.stillBelieves(record) ? record : nil
    }

    private func hasLayer(_ record: StepRecord) -> Bool {
        record.layer.map { store.layers.contains($0.diffID) } ?? true
    }

    /// A record is evicted by its own age, so it must count as used as long as its layer does.
    private func noteUse(_ storeKeys: [StageDigest]) { store.pins.noteUse(storeKeys.map { ItemName(.step, $0.hex) }) }
}

extension RefreshLog {
    fileprivate static func key(_ key: StageDigest, _ partition: String) -> BlobDigest {
        BlobDigest(of: Array("step \(key.hex) \(partition)".utf8))
    }

    /// Returns what the mesh knows of refreshes under the key, or under another key of its records.
    fileprivate func candidates(for key: StageDigest, with records: [StepRecord], by scope: StepScope)
        -> [StepCandidate]
    {
        let keys = Set([key] + records.flatMap(\.keys))
        return scope.partitions.compactMap { partition in
            let time = keys.map { self.time(of: Self.key($0, partition)) }.max() ?? 0
            return time > 0 ? StepCandidate(refreshAt: time, as: key, isReused: !scope.own.contains(partition)) : nil
        }
    }
}
