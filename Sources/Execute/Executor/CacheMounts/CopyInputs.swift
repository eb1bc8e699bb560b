// Reads and writes the record of the inputs that a mounted copy has seen.
import BlobStore
import InputTimes
import Layers
import Linux
import Stages

/// `CopyInputs` compares a step's input files with those that one copy has seen, to choose the times that the step
/// sees. Only a writable mount changes the record.
final class CopyInputs {
    private let copy: MountedCopy
    private let request: CacheMountRequest
    private let isWritable: Bool
    private let copies: CopyStore
    private let step: InputStep
    /// What `SeenInputs.begin` has returned.
    private var run: Int64?

    init(
        of copy: MountedCopy, _ request: CacheMountRequest, for step: InputStep, isWritable: Bool, in copies: CopyStore
    ) {
        var step = step
        step.hasWriters = !request.need.writes.isEmpty
        self.step = step
        self.copy = copy
        self.request = request
        self.isWritable = isWritable
        self.copies = copies
    }

    /// The notes of all copies stay locked until the times are recorded, so that steps which start at once agree on them.
    static func times(
        of tree: InputTree, for step: InputStep, in mounts: ArraySlice<CopyInputs>, known: [InputComparison] = []
    ) throws -> ShownTimes {
        guard let first = mounts.first else { return ShownTimes(tree, of: step, for: known, now: .present) }
        return try first.copies.withNotes(of: first.copy.place) {
            try first.begin(on: tree) { try times(of: tree, for: step, in: mounts.dropFirst(), known: known + [$0]) }
        }
    }

    private func begin(on tree: InputTree, decide: (InputComparison) throws -> ShownTimes) throws -> ShownTimes {
        let log = try readLog()
        let own = log.users.first { $0.id == copy.user }
        let others = log.users.filter { $0.id != copy.user && $0.flags.contains(.writes) }
        let company: SeenInputs.Company =
            others.isEmpty
            ? .none : others.allSatisfy { own?.work.agrees(with: $0.work) == true } ? .sameSources : .otherSources
        let newest = try newest(in: log)
        var seen = readRecord() ?? SeenInputs(newest: newest)
        seen.catchUp(newest: newest, beside: company)
        if company == .otherSources, own?.flags.contains(.isChecked) == true,
            seen.hasOtherFreshFile(than: tree, of: step)
        {
            throw MountRetry.alone
        }
        // A step that only reads what its writers left can't rebuild anything there.
        let comparison =
            !isWritable && step.hasWriters
            ? InputComparison(withoutLimits: tree, seen) : InputComparison(tree, of: step, with: seen, newest: newest)
        let shown = try decide(comparison)
        guard isWritable else { return shown }
        run = seen.begin(step, on: tree, after: comparison, shown: shown.times, beside: company)
        try write(seen)
        return shown
    }

    /// Called after the copy's checkpoint.
    ///
    /// - Parameter isValid: false if another step has overwritten files while this one ran.
    func end(hasSucceeded: Bool, isValid: Bool) throws {
        guard isWritable else { return }
        try copies.withNotes(of: copy.place) {
            guard var seen = readRecord() else { return }
            let newest = try readLog().newest.map { FileTime(unixNanoseconds: $0) }
            seen.end(step, newest: newest, succeeded: hasSucceeded && isValid ? run : nil)
            if !isValid { seen.distrust() }
            try write(seen)
        }
    }

    private func readLog() throws -> CopyLog {
        try copies.update(request.key, directory: nil) { $0[copy.place]?.log } ?? CopyLog()
    }

    private func readRecord() -> SeenInputs? {
        copies.store.cacheFolder.read(.inputs, of: CopyStore.name(copy.place)).flatMap(SeenInputs.init(encoded:))
    }

    private func write(_ seen: SeenInputs) throws {
        try copies.store.cacheFolder.write(.inputs, of: CopyStore.name(copy.place), seen.encoded)
    }

    /// Returns the time of the copy's newest file, after resetting times in the future to now. Inputs would otherwise
    /// have to be later still, and tools would never be up to date.
    private func newest(in log: CopyLog) throws -> FileTime? {
        let newest = log.newest.map { FileTime(unixNanoseconds: $0) }
        let now = FileTime.present
        guard isWritable, let newest, newest > now else { return newest }
        try TimeWriter(at: Directory(copies.path(copy.place))).limit(to: now)
        return now
    }
}
