// Examines the files of a copy after a step, and records whose writes that step has overwritten.
import BlobStore
import Digests
import Layers
import Linux
import Mirroring
import Sandbox
import Stages

/// `CopyCheckpoints` takes the checkpoints of one cache's copies. It reads files under the lock of the copy's notes,
/// which is taken before that of the record, so queries never wait for a walk.
struct CopyCheckpoints {
    private let copies: CopyStore
    private let key: CacheMountKey

    init(_ copies: CopyStore, _ key: CacheMountKey) {
        self.copies = copies
        self.key = key
    }

    private var folder: CacheMountDirectory { copies.store.cacheFolder }

    /// Ends a step's use of a copy that it still has leased. False when the step's result must not be used.
    func end(_ id: BlobDigest, on place: CopyStore.Place, hasSucceeded: Bool) throws -> Bool {
        try copies.withNotes(of: place) { try checkpoint(place, ending: [id], hasSucceeded: hasSucceeded) }
    }

    /// Makes up for the checkpoints of steps that were cancelled or killed, and for the first one of a copy without a log.
    /// The caller holds no copy of the cache.
    func catchUp(_ entries: [CacheMountCopies.Entry], in mounts: CacheMounts) throws {
        for place in entries.filter({ $0.copy.generation >= 0 && $0.log.isBehind }).map(\.place) {
            let lease = try copies.update(key, directory: nil) { record in
                try copies.lease(place, exclusive: false, of: &record, in: mounts, mayBeBehind: true)
            }
            guard let lease else { continue }
            let use = try CopyUse(of: place, lease, key: key, writes: true, in: copies, mounts)
            defer { use.end() }
            _ = try copies.withNotes(of: place) { try checkpoint(place, ending: nil, hasSucceeded: false) }
        }
    }

    /// Catches up the copies in `directory`, after marking the users that were killed.
    func catchUp(directory: BlobDigest, in mounts: CacheMounts) throws {
        let entries = try copies.update(key, directory: directory) { record in
            for entry in record.entries { try copies.noteDeadUsers(of: entry.place, in: &record, mounts) }
            return record.entries.filter { $0.place.directory == directory }
        }
        try catchUp(entries, in: mounts)
    }

    /// - Parameter ending: nil for the users that have ended without a checkpoint.
    private func checkpoint(_ place: CopyStore.Place, ending: [BlobDigest]?, hasSucceeded: Bool) throws -> Bool {
        guard let log = try copies.update(key, directory: nil, { $0[place]?.log }) else { return true }
        let ids = ending ?? log.users.filter { $0.flags.contains(.hasEnded) }.map(\.id)
        let changes = log.checkpoint == 0 || log.needsCheckpoint(after: ids) ? try look(at: place, log, ids) : nil
        let isValid = try copies.update(key, directory: nil) { record -> Bool in
            guard var entry = record[place] else { return true }
            if entry.log.checkpoint == 0 { entry.distrustEarlierWrites() }
            if let changes {
                entry.log.noteCheckpoint(
                    oldestOverwritten: changes.oldestOverwritten,
                    rewrittenAt: changes.rewrittenAt?.unixMilliseconds,
                    newest: changes.newest?.unixNanoseconds, of: &entry.copy)
            }
            let results = ids.map {
                entry.log.end($0, hasSucceeded: hasSucceeded, of: &entry.copy, now: FileTime.present.unixMilliseconds)
            }
            record[place] = entry
            return !results.contains(false)
        }
        // It is not known which inputs the outputs were built from.
        if log.checkpoint == 0 { try folder.write(.inputs, of: CopyStore.name(place), nil) }
        return isValid
    }

    /// Where the inventory is missing or the tree can't be read, everything counts as overwritten.
    private func look(at place: CopyStore.Place, _ log: CopyLog, _ ids: [BlobDigest]) throws -> TreeInventory.Changes {
        let name = CopyStore.name(place)
        let stored =
            log.checkpoint == 0 ? nil : folder.read(.inventory, of: name).flatMap { try? TreeInventory(encoded: $0) }
        var inventory = stored ?? TreeInventory()
        let isKnown = log.checkpoint == 0 || log.ends.isEmpty || inventory.number == log.checkpoint
        // The short tick counts even where times have whole seconds: a finished file that passes for an unfinished one
        // could be overwritten unnoticed, while the opposite mistake only runs a step again.
        let busySince = log.busySince(without: ids).map {
            FileTime(unixNanoseconds: $0 * 1_000_000 - TreeInventory.tickNanoseconds)
        }
        do {
            var changes = try inventory.update(
                from: Directory(copies.path(place)), as: log.checkpoint + 1, busySince: busySince)
            if !isKnown { changes.oldestOverwritten = 0 }
            try? folder.write(.inventory, of: name, inventory.encoded(withStamps: true))
            return changes
        } catch is LayerError {
            return TreeInventory.Changes(oldestOverwritten: 0, newest: .present)
        }
    }
}

extension CopyLog {
    /// Whether a checkpoint is missing.
    var isBehind: Bool { checkpoint == 0 || users.contains { $0.flags.contains(.hasEnded) } }
}
