// Records the inputs that the steps of a cache mount have seen (MeshInternals.md#file-times).
package import Linux
import Mirroring
import Wire

/// The record has the last content of each input, and the time until which the mount may have outputs of other contents.
package struct SeenInputs: Sendable {
    /// This describes the steps that are already writing to the mount.
    package enum Company: Sendable {
        case none
        case sameSources
        /// They may write outputs of their own versions after any time that is recorded now.
        case otherSources
    }

    struct File: Sendable {
        /// Zero after steps with different contents ran at once, and for a file that no step sees any more.
        fileprivate(set) var content: UInt64
        /// The time that the last step was shown.
        fileprivate(set) var time: FileTime
        /// Outputs from this Unix second or earlier may be outdated.
        fileprivate(set) var outdatedUntil = StepRuns.never
        /// The number of the run that last found such outputs. A step that has succeeded since has replaced its own.
        fileprivate(set) var changedIn: Int64 = 0
        /// The bits of the steps whose last run saw it.
        fileprivate(set) var steps: UInt64 = 0
        fileprivate(set) var isOfContext = false
        /// It was new to the record, and its step or others have been running ever since.
        fileprivate var isFresh = true
    }

    /// The record keeps files that no step sees any more until they outnumber both the others and this.
    private static let removedMax = 10_000

    private(set) var runs: StepRuns
    /// By `InputTree.Entry.key`.
    private(set) var files: [UInt64: File] = [:]

    /// Begins the record of a mount whose earlier steps are unknown.
    ///
    /// - Parameter newest: the latest time in the mount, or nil if it is empty.
    package init(newest: FileTime?) { runs = StepRuns(unknownUntil: newest?.seconds ?? StepRuns.never) }

    /// Called before the record is compared with a step's inputs.
    package mutating func catchUp(newest: FileTime?, beside company: Company) {
        runs.catchUp(newest: newest?.seconds ?? StepRuns.never, isIdle: company == .none)
    }

    /// Whether a running step has another version of a file that the mount has no outputs of. Both would only add theirs, so
    /// no overwrite would show that one took the other's.
    package func hasOtherFreshFile(than tree: InputTree, of step: InputStep) -> Bool {
        let isOtherRecipe = runs.isRunningOtherRecipe(than: step)
        return tree.entries.contains { entry in
            files[entry.key].map { $0.isFresh && (isOtherRecipe || $0.content != entry.file.content) } ?? false
        }
    }

    /// Called before the step runs: one that is killed may have written outputs too. Returns the run's number for `end`, or
    /// nil if another run of the step is under way.
    package mutating func begin(
        _ step: InputStep, on tree: InputTree, after comparison: InputComparison, shown times: [FileTime],
        beside company: Company
    ) -> Int64? {
        forget(runs.bit(of: step) | runs.surplus(for: step), unlessIn: runs.last(of: step) == nil ? InputTree() : tree)
        let earlier = runs
        let isAlone = runs.begin(step, on: tree.groups.map(\.hash))
        let bit = runs.bit(of: step)
        files.reserveCapacity(tree.entries.count)
        for (index, entry) in tree.entries.enumerated() where entry.isOfContext || !entry.file.isDirectory {
            let known = files[entry.key]
            var file = known ?? File(content: entry.file.content, time: times[index])
            let isChanged = file.content != entry.file.content
            let until = max(
                comparison.limits[index].second, isChanged ? earlier.outdatedUntil(entry, file, for: step) : .min)
            if isChanged || until > file.outdatedUntil { file.changedIn = runs.number }
            file.outdatedUntil = max(file.outdatedUntil, until)
            file.content = isChanged && company == .otherSources ? 0 : entry.file.content
            file.time = times[index]
            file.steps |= bit
            file.isOfContext = entry.isOfContext && !entry.file.isDirectory
            file.isFresh = !entry.file.isDirectory && (known == nil || company != .none && file.isFresh)
            files[entry.key] = file
        }
        return isAlone ? runs.number : nil
    }

    /// Takes a step's bit from the files that it no longer sees. Their outputs may still be in the mount.
    private mutating func forget(_ bit: UInt64, unlessIn tree: InputTree) {
        let end = runs.end(of: bit)
        var removedCount = 0
        for index in files.indices {
            if files.values[index].steps & bit != 0, !tree.contains(key: files.keys[index]) {
                files.values[index].steps &= ~bit
                files.values[index].outdatedUntil = max(files.values[index].outdatedUntil, end)
                if files.values[index].steps == 0 { files.values[index].content = 0 }
            }
            if files.values[index].steps == 0 { removedCount += 1 }
        }
        if removedCount > max(Self.removedMax, files.count - removedCount) {
            files = files.filter { $0.value.steps != 0 }
        }
    }

    /// - Parameters:
    ///   - newest: the latest time in the mount after the run.
    ///   - succeeded: what `begin` has returned, if the run has succeeded.
    package mutating func end(_ step: InputStep, newest: FileTime?, succeeded: Int64?) {
        runs.end(step, newest: newest?.seconds ?? StepRuns.never, succeeded: succeeded)
    }

    /// Called when a step may have read the half-written outputs of another.
    package mutating func distrust() { runs.distrust() }
}

/// The encoding is `format`, the runs, and the fields of each file after its key.
extension SeenInputs {
    /// The records of 0.4.0 begin with a count of at most 64. A mount with such a record counts as having none.
    private static let format: UInt8 = 100

    package var encoded: [UInt8] {
        var bytes = [Self.format]
        runs.write(to: &bytes)
        for (key, file) in files {
            bytes.append(varint: key)
            bytes.append(varint: file.content)
            bytes.append(time: file.time)
            bytes.append(signed: file.outdatedUntil)
            bytes.append(signed: file.changedIn)
            bytes.append(varint: file.steps)
            bytes.append((file.isOfContext ? 1 : 0) | (file.isFresh ? 2 : 0))
        }
        return bytes
    }

    package init?(encoded bytes: [UInt8]) {
        var reader = ByteReader(bytes[...], varints: .canonical)
        do {
            guard try reader.byte() == Self.format else { return nil }
            runs = try StepRuns(from: &reader)
            while !reader.isAtEnd {
                let key = try reader.varint()
                var file = File(
                    content: try reader.varint(), time: try reader.time(), outdatedUntil: try reader.signed(),
                    changedIn: try reader.signed(), steps: try reader.varint())
                let flags = try reader.byte()
                file.isOfContext = flags & 1 != 0
                file.isFresh = flags & 2 != 0
                files[key] = file
            }
        } catch { return nil }
    }
}
