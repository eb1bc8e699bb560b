// Reads and writes the record of the inputs that a mounted copy has seen.
import BlobStore
import InputTimes
import Layers
import Linux
import Stages

/// `CopyInputs` compares a step's input files with those that one copy has seen, to choose the times that the step
/// sees. Only a writable mount changes the record.
struct CopyInputs {
    private let copy: MountedCopy
    private let request: CacheMountRequest
    private let isWritable: Bool
    private let copies: CopyStore

    init(of copy: MountedCopy, _ request: CacheMountRequest, isWritable: Bool, in copies: CopyStore) {
        self.copy = copy
        self.request = request
        self.isWritable = isWritable
        self.copies = copies
    }

    /// The notes of all copies stay locked until the times are recorded, so that steps which start at once agree on them.
    static func times(
        of tree: InputTree, for step: InputStep, in mounts: ArraySlice<CopyInputs>, known: [ShownTimes.Mount] = []
    ) throws -> ShownTimes {
        guard let first = mounts.first else { return ShownTimes(tree, for: known, now: .present) }
        return try first.copies.withNotes(of: first.copy.place) {
            try first.record(tree, of: step) { mount in
                try times(of: tree, for: step, in: mounts.dropFirst(), known: known + [mount].compactMap(\.self))
            }
        }
    }

    /// - Parameter decide: gets nil for an empty copy.
    private func record(_ tree: InputTree, of step: InputStep, decide: (ShownTimes.Mount?) throws -> ShownTimes) throws
        -> ShownTimes
    {
        let folder = copies.store.cacheFolder
        let name = CopyStore.name(copy.place)
        let log = try copies.update(request.key, directory: nil) { $0[copy.place]?.log } ?? CopyLog()
        let own = log.users.first { $0.id == copy.user }
        let others = log.users.filter { $0.id != copy.user && $0.flags.contains(.writes) }
        let company: SeenInputs.Company =
            others.isEmpty
            ? .none : others.allSatisfy { own?.work.agrees(with: $0.work) == true } ? .sameSources : .otherSources
        var step = step
        step.continuesWrites = !request.need.writes.isEmpty
        let stored = folder.read(.inputs, of: name).flatMap { try? SeenInputs(encoded: $0) }
        var seen = stored ?? SeenInputs()
        if company == .otherSources, own?.flags.contains(.isChecked) == true,
            seen.hasOtherFreshFile(than: tree, of: step)
        {
            throw MountRetry.alone
        }
        let shown = try decide(
            try newest(in: log).map { newest in
                guard isWritable || !step.continuesWrites else { return .init(seen.asRecorded(tree), newest: newest) }
                let rivals = Set(log.commands.filter(\.isRival).map(\.hash))
                return ShownTimes.Mount(seen.compare(tree, of: step, rivals: rivals), newest: newest)
            })
        guard isWritable else { return shown }
        seen.note(tree, shown: shown.times, to: step, beside: company)
        if seen != stored { try folder.write(.inputs, of: name, seen.encoded) }
        return shown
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
