// Records the last run of each step that has written to a cache mount (MeshInternals.md#file-times).
import Mirroring
import Wire

/// Each step has one bit, by which a file's record names the steps that saw it. Times are the Unix seconds of the mount's
/// newest file, so they do not depend on the clock of the host that reads them.
struct StepRuns: Sendable {
    struct Run: Sendable {
        fileprivate let name: UInt64
        /// It is empty if the outputs may be those of several recipes.
        fileprivate(set) var recipe = InputStep.Recipe()
        fileprivate var build: UInt64 = 0
        fileprivate var number: Int64 = 0
        /// The number of its last run that succeeded beside no other run of the step.
        fileprivate(set) var succeeded: Int64 = 0
        /// `InputTree.Group.hash` of its layers.
        fileprivate(set) var layers: [UInt64] = []
        /// Those of `layers` that every run has had since one succeeded.
        fileprivate(set) var builtLayers: [UInt64] = []
        fileprivate var runningCount: Int64 = 0
        fileprivate var end = never
        /// `end` as it was before the first run of `build`.
        fileprivate var earlierEnd = never
    }

    /// This is earlier than any file, and small enough to be encoded.
    static let never = Int64(-1) << 60

    private var runs: [Run] = []
    /// Counts the runs.
    private(set) var number: Int64 = 0
    /// Steps that are not recorded may have written outputs until this time.
    private(set) var unknownUntil: Int64

    init(unknownUntil: Int64) { self.unknownUntil = unknownUntil }

    private func index(of step: InputStep) -> Int? { runs.firstIndex { $0.name == step.name } }

    func last(of step: InputStep) -> Run? { index(of: step).map { runs[$0] } }

    /// Zero for a step that is not recorded.
    func bit(of step: InputStep) -> UInt64 { index(of: step).map { 1 << $0 } ?? 0 }

    /// This is called for each changed file, so it allocates nothing.
    private func latest(among steps: UInt64, _ time: (Run) -> Int64) -> Int64 {
        runs.indices.reduce(Self.never) { steps & 1 << $1 == 0 ? $0 : max($0, time(runs[$1])) }
    }

    /// Returns the time until which these steps may have written outputs.
    func end(of steps: UInt64) -> Int64 { latest(among: steps) { $0.end } }

    /// Leaves out what the step's own build has written for its platform: a clean build has that too.
    func end(of steps: UInt64, before step: InputStep) -> Int64 {
        latest(among: steps) { $0.isOfBuild(of: step) ? $0.earlierEnd : $0.end }
    }

    /// Returns the time until which outputs may come from another version of the entry than the step's.
    ///
    /// A file that steps write may change within one build, as in a clean build. A context's file must also replace what the
    /// same build has made from a placeholder at its path.
    func outdatedUntil(_ entry: InputTree.Entry, _ known: SeenInputs.File, for step: InputStep) -> Int64 {
        max(known.outdatedUntil, entry.role == .context ? end(of: known.steps) : end(of: known.steps, before: step))
    }

    /// Whether one of these steps has run for another platform since `step` last succeeded.
    func haveOtherPlatform(_ steps: UInt64, than step: InputStep) -> Bool {
        let succeeded = last(of: step)?.succeeded ?? 0
        return latest(among: steps) { $0.recipe.platform == step.recipe.platform ? Self.never : $0.number } > succeeded
    }

    /// Whether a running step may write other contents to the paths of this one's outputs.
    func isRunningOtherRecipe(than step: InputStep) -> Bool {
        runs.contains { run in
            let isVersion = run.name == step.name || run.recipe.command == step.recipe.command
            return run.runningCount > 0
                && (run.recipe.platform != step.recipe.platform || isVersion && run.recipe != step.recipe)
        }
    }

    // MARK: Changes

    /// Accounts for the runs that have not reported their end. If no step is running, they were cancelled or killed.
    mutating func catchUp(newest: Int64, isIdle: Bool) {
        for index in runs.indices {
            // Files that were dated in the future have since been given an earlier time.
            runs[index].end = runs[index].runningCount > 0 ? newest : min(runs[index].end, newest)
            runs[index].earlierEnd = min(runs[index].earlierEnd, newest)
            if isIdle { runs[index].runningCount = 0 }
        }
    }

    /// Returns the bit of the step that must be forgotten before `step` can begin, or zero.
    func surplus(for step: InputStep) -> UInt64 {
        guard runs.count == UInt64.bitWidth, index(of: step) == nil else { return 0 }
        return runs.indices.min { runs[$0].number < runs[$1].number }.map { 1 << $0 } ?? 0
    }

    /// Returns whether no other run of the step is under way.
    mutating func begin(_ step: InputStep, on layers: [UInt64]) -> Bool {
        if case let surplus = surplus(for: step), surplus != 0 {
            unknownUntil = max(unknownUntil, end(of: surplus))
            runs[surplus.trailingZeroBitCount] = Run(name: step.name)
        }
        let index = index(of: step) ?? runs.count
        if index == runs.count { runs.append(Run(name: step.name)) }
        var run = runs[index]
        let isAlone = run.runningCount == 0
        number += 1
        if !run.isOfBuild(of: step) { run.earlierEnd = run.end }
        run.recipe = isAlone || run.recipe == step.recipe ? step.recipe : InputStep.Recipe()
        run.build = step.build
        run.number = number
        run.layers = layers
        run.builtLayers = run.builtLayers.filter(Set(layers).contains)
        run.runningCount += 1
        runs[index] = run
        return isAlone
    }

    /// - Parameter succeeded: the number of the run, if it began alone and has succeeded.
    mutating func end(_ step: InputStep, newest: Int64, succeeded: Int64?) {
        guard let index = index(of: step) else { return unknownUntil = max(unknownUntil, newest) }
        runs[index].end = newest
        runs[index].runningCount = max(runs[index].runningCount - 1, 0)
        guard succeeded == runs[index].number else { return }
        runs[index].succeeded = runs[index].number
        runs[index].builtLayers = runs[index].layers
    }

    /// Makes each step see its contexts as new in its next run, also within the same build.
    mutating func distrust() {
        for index in runs.indices {
            runs[index].recipe = InputStep.Recipe()
            runs[index].build = 0
            runs[index].builtLayers = []
        }
    }
}

extension StepRuns.Run {
    fileprivate func isOfBuild(of step: InputStep) -> Bool {
        build == step.build && recipe.platform == step.recipe.platform
    }
}

/// All fields are varints, and each list has its count in front.
extension StepRuns {
    func write(to bytes: inout [UInt8]) {
        bytes.append(signed: number)
        bytes.append(signed: unknownUntil)
        bytes.append(list: runs) { bytes, run in
            let recipe = run.recipe
            for hash in [run.name, run.build, recipe.command, recipe.platform, recipe.base] {
                bytes.append(varint: hash)
            }
            bytes.append(list: Array(recipe.variables)) { bytes, variable in
                bytes.append(varint: variable.key)
                bytes.append(varint: variable.value)
            }
            for list in [run.layers, run.builtLayers] { bytes.append(list: list) { $0.append(varint: $1) } }
            for number in [run.number, run.succeeded, run.runningCount, run.end, run.earlierEnd] {
                bytes.append(signed: number)
            }
        }
    }

    init(from reader: inout ByteReader) throws {
        number = try reader.signed()
        unknownUntil = try reader.signed()
        runs = Array(try reader.list { try Run(from: &$0) }.prefix(UInt64.bitWidth))
    }
}

extension StepRuns.Run {
    fileprivate init(from reader: inout ByteReader) throws {
        self.init(name: try reader.varint())
        build = try reader.varint()
        recipe.command = try reader.varint()
        recipe.platform = try reader.varint()
        recipe.base = try reader.varint()
        recipe.variables = Dictionary(try reader.list { (try $0.varint(), try $0.varint()) }) { $1 }
        layers = try reader.list { try $0.varint() }
        builtLayers = try reader.list { try $0.varint() }
        number = try reader.signed()
        succeeded = try reader.signed()
        runningCount = try reader.signed()
        end = try reader.signed()
        earlierEnd = try reader.signed()
    }
}
