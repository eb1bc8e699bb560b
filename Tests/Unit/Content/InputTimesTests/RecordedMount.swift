// Plays the runs of steps on one cache mount, without files.
import GoCompat
import InputTimes
import Linux

/// A mount whose clock moves on by ten seconds with each run, and whose steps write at their end.
struct RecordedMount {
    /// Files are `PATH=CONTENT`, `PATH/` for a directory, or `PATH!` for a whiteout.
    struct Layer {
        let text: String
        let seconds: Int64
        var isContext = true

        var inputs: LayerInputs {
            LayerInputs(
                files: text.split(separator: " ").map { word in
                    let parts = word.split(separator: "=")
                    let kind: InputFile.Kind =
                        word.hasSuffix("/") ? .directory : word.hasSuffix("!") ? .whiteout : .file
                    return InputFile(
                        path: Array((kind == .file ? parts[0] : word.dropLast()).utf8), kind: kind,
                        content: UInt64(parts.last?.utf8.first ?? 1), modified: FileTime(seconds: seconds))
                })
        }
    }

    enum Outcome { case success, failure }

    var seen = SeenInputs(newest: nil)
    var newest: FileTime?
    var now = FileTime(seconds: 1_000)
    private(set) var shown: [String: FileTime] = [:]
    private(set) var cause: String?
    private(set) var wait: Int64 = 0

    /// A step of a build of its own, unless `build` names one.
    func step(
        _ name: String = "step", build: String? = nil, variables: [String] = [], platform: UInt64 = 1,
        declared: [String] = []
    ) throws -> InputStep {
        var step = InputStep(name: name, build: build ?? "\(now)", variables: variables)
        step.recipe.platform = platform
        step.declared = try IgnorePatterns(declared)
        return step
    }

    /// Takes files from another snapshot, as a merge or a step that gets its writer's files back.
    mutating func take(from other: RecordedMount, since ancestor: RecordedMount? = nil) {
        newest = [newest, other.newest].compactMap(\.self).max()
        now = max(now, other.now)
        seen.combine(with: other.seen, since: ancestor?.seen, newest: newest)
    }

    /// Returns the files that are shown with another time than their own.
    ///
    /// - Parameter layers: bottom first.
    @discardableResult
    mutating func run(
        _ layers: Layer..., as step: InputStep? = nil, outcome: Outcome = .success
    ) throws -> String {
        let step = try step ?? self.step()
        var tree = InputTree()
        tree.add(layers.reversed().enumerated().map { .init($1.inputs, isContext: $1.isContext, position: $0) })
        seen.limit(to: newest)
        let comparison = InputComparison(tree, of: step, with: seen, newest: newest)
        let times = ShownTimes(tree, of: step, for: [comparison], now: now)
        seen.begin(step, on: tree, after: comparison, shown: times.times)
        newest = FileTime(seconds: now.seconds + 5)
        now.seconds += 10
        seen.end(step, newest: newest, hasSucceeded: outcome == .success)
        seen = SeenInputs(encoded: seen.encoded) ?? SeenInputs(newest: nil)
        let paths = tree.entries.map { String(decoding: $0.file.path, as: UTF8.self) }
        shown = Dictionary(uniqueKeysWithValues: zip(paths, times.times))
        cause = times.cause?.text(in: tree)
        wait = times.wait
        return zip(paths, tree.entries).filter { !$1.file.isDirectory && shown[$0] != $1.file.modified }.map(\.0)
            .sorted()
            .joined(separator: " ")
    }
}
