// Finds the causes of an image's cache misses by comparing its steps with those of an earlier build.

package import MeshProtocol

package struct BuildComparison {
    private typealias Value = ImageFingerprint.Value

    private static let idLength = 8

    private let steps: [CurrentStep]
    private let old: ImageFingerprint
    /// For each step, what differs in itself, files aside.
    private let changes: [[ChangedInput]]

    /// The causes by stage number. Branches and bake targets build one image in several variants, so the comparison is with
    /// the build that differs least in anything but files, and of those with the newest.
    package static func causes(
        of steps: [CurrentStep], files: [FileHashes], commit: String, among earlier: [ImageFingerprint]
    )
        -> [Int: String]
    {
        let comparisons = earlier.sorted { $0.time > $1.time }.map { BuildComparison(steps, $0) }
        guard let nearest = comparisons.min(by: { $0.distance < $1.distance }) else { return [:] }
        let old = nearest.old
        let since =
            ["", commit].contains(old.commit) ? "build \(old.build.prefix(idLength))" : "\(old.commit.prefix(idLength))"
        return nearest.roots(files, knownKeys: Set(earlier.flatMap(\.steps).map(\.key)))
            .mapValues { "changed since \(since): \(ChangedInput.text($0))" }
    }

    private init(_ steps: [CurrentStep], _ old: ImageFingerprint) {
        let partners = StepPairing.partners(of: steps.map(\.stored), in: old.steps)
        self.steps = steps
        self.old = old
        changes = zip(steps, partners).map { step, partner in
            guard let before = partner.map({ old.steps[$0] }) else {
                return step.isInstruction
                    ? [ChangedInput(kind: .instruction, name: "instruction", state: .added)]
                    : Self.changedValues(of: step, since: [])
            }
            guard step.stored.key != before.key else { return [] }
            let inputs = step.stored.inputs.map { partners[$0] }
            return Self.changes(of: step, since: before, hasMoved: !inputs.contains(nil) && inputs != before.inputs)
        }
    }

    private var distance: Int {
        changes.joined().count { $0.kind == .instruction }
            + Set(changes.joined().filter { $0.kind != .instruction }).count
    }

    private static func changes(of step: CurrentStep, since before: ImageFingerprint.Step, hasMoved: Bool)
        -> [ChangedInput]
    {
        var changes = changedValues(of: step, since: before.values)
        guard step.isInstruction else { return changes }
        let hasOtherSettings = changes.contains { $0.kind == .setting }
        let isEdited = step.stored.text != before.text && (hasOtherSettings || hasMoved)
        if step.expandsArguments, isEdited || !hasOtherSettings { changes.removeAll { $0.kind == .argument } }
        if isEdited {
            return changes.filter { $0.kind != .setting } + [ChangedInput(kind: .instruction, name: "instruction")]
        }
        return changes + (hasMoved ? [ChangedInput(kind: .instruction, name: "the instructions before it")] : [])
    }

    private static func changedValues(of step: CurrentStep, since values: [Value]) -> [ChangedInput] {
        // A process can't tell an argument from a variable.
        func identity(_ value: Value) -> String {
            "\((value.kind == .argument ? .variable : value.kind).rawValue) \(value.name)"
        }
        var before = Dictionary(values.map { (identity($0), $0) }) { $1 }
        var changed: [(Value, ChangedInput.State)] = []
        for value in step.stored.values {
            let hash = before.removeValue(forKey: identity(value))?.hash
            if hash != value.hash { changed.append((value, hash == nil ? .added : .changed)) }
        }
        changed += before.values.map { ($0, .removed) }
        return changed.compactMap { value, state in
            switch value.kind {
            // A step gains or loses a base when instructions before it go or come.
            case .base:
                state == .changed
                    ? step.bases[value.name].map { ChangedInput(kind: .base, name: "base image " + $0) } : nil
            case .argument, .variable: ChangedInput(kind: value.kind, name: "\(value.kind) \(value.name)", state: state)
            case .instruction, .setting, .file: ChangedInput(kind: .setting, name: value.name)
            }
        }
    }

    /// A change is named at the first miss that it reaches. It may come from a step that another build has cached.
    ///
    /// - Parameter knownKeys: such a step was built before, so its result was lost, whatever has changed.
    private func roots(_ files: [FileHashes], knownKeys: Set<UInt64>) -> [Int: Set<ChangedInput>] {
        let oldKeys = Set(old.steps.map(\.key))
        let fileChanges = fileChanges(files, of: steps.filter { !oldKeys.contains($0.stored.key) })
        var states: [(named: Set<ChangedInput>, pending: Set<ChangedInput>, isForced: Bool)] = []
        var roots: [Int: Set<ChangedInput>] = [:]
        for (step, own) in zip(steps, changes) {
            let inputs = step.stored.inputs.map { states[$0] }
            let isForced = step.ignoresCache || inputs.contains(where: \.isForced)
            guard !isForced, !oldKeys.contains(step.stored.key) else {
                states.append(([], [], isForced))
                continue
            }
            let named = Self.union(inputs.map(\.named))
            let found = Self.union(inputs.map(\.pending) + step.files.compactMap { fileChanges[$0] } + [Set(own)])
                .subtracting(named)
            let passedOn = found.filter { $0.kind != .instruction }
            if step.isMiss, !knownKeys.contains(step.stored.key) {
                if !found.isEmpty { roots[step.stage] = found }
                states.append((named.union(passedOn), [], false))
            } else {
                let edit =
                    passedOn.count < found.count
                    ? [ChangedInput(kind: .instruction, name: "the instructions before it")] : []
                states.append((named, passedOn.union(edit), false))
            }
        }
        return roots
    }

    private func fileChanges(_ files: [FileHashes], of steps: [CurrentStep]) -> [UInt64: Set<ChangedInput>] {
        let wanted = Set(steps.flatMap(\.files))
        let before = Dictionary(old.files.map { ($0.id, $0) }) { $1 }
        var changes: [UInt64: Set<ChangedInput>] = [:]
        for list in files where wanted.contains(list.id) {
            changes[list.id] = before[list.id].map { Set(FileComparison.changes(of: list, since: $0)) }
        }
        return changes
    }

    /// Copies no set where only one has members.
    private static func union(_ sets: [Set<ChangedInput>]) -> Set<ChangedInput> {
        sets.reduce([]) { $0.isEmpty ? $1 : $0.union($1) }
    }
}
