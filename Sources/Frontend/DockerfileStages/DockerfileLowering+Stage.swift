// One Dockerfile stage: from its base through its instructions, one by one.
import Dockerfiles
import Images
import Projects
import Stages

extension DockerfileLowering {
    mutating func lower(stage index: Int) throws {
        let stage = recipe.dockerfile.stages[index]
        var walk = try start(index)
        let instructions = try self.instructions(of: index)
        for use in SourceUse.all(of: instructions) {
            if case .image(let name) = references.source(use) {
                _ = try baseStage(named: name, place: use.location)
            }
        }
        if recipe.image.staged, recipe.hasFromStage { appendFrom(stage, &walk) }
        if let name = references.baseDirectories[index] {
            try appendFrom(stage, Self.copy(wholeDirectory: name), &walk)
        }
        reserveStages(instructions.count)
        for located in instructions { try lower(located, &walk) }
        try finish(stage, &walk)
        finished[index] = FinishedStage(
            platform: walk.platform, last: walk.last, scope: walk.scope, pending: walk.pending)
    }

    /// What is carried from instruction to instruction.
    struct Walk {
        let index: Int
        let image: String
        let platform: StagePlatform
        var scope: InstructionScope
        var names: StagedScope
        var steps: StepCounter
        /// The stage that the next one is built on.
        var last: StageIndex?
        /// What the chain of digests starts on.
        let base: DigestWord?
        /// The stage before in the chain of digests; nil at its start.
        var previous: StageIndex?
        var instructionCount = 0
        var hasStages = false
        /// Changes of the configuration from the base or an ARG, which the next stage applies.
        var pending: [ConfigChange]
        var cacheSteps = CacheMountSteps()

        /// Counts a lowered instruction, and completes its work if that has cache mounts.
        mutating func count(
            _ instruction: Instruction, _ work: inout StageWork, at place: SourceLocation,
            in lowering: DockerfileLowering
        ) throws(StagingError) {
            instructionCount += 1
            steps.count(instruction)
            guard case .run(var run) = work, let name = cacheSteps.add(run, in: index, of: lowering.recipe) else {
                return
            }
            run.stableName = name
            run.declaredInputs = try lowering.builtIns.declaredInputs(scope.environment, place: place.description)
            run.keepsFailedWrites = try lowering.builtIns.keepsFailedWrites(scope.environment, place: place.description)
            work = .run(run)
        }

        mutating func takePending() -> [ConfigChange] {
            defer { pending = [] }
            return pending
        }
    }

    /// Where a Dockerfile stage begins.
    private struct Start {
        let platform: StagePlatform
        var pending: [ConfigChange] = []
        var last: StageIndex?
        let base: DigestWord?
        /// The base has ONBUILD triggers, which this stage does not pass on.
        var hasTriggers = false
    }

    private mutating func start(_ index: Int) throws -> Walk {
        let stage = recipe.dockerfile.stages[index]
        // An invalid `--platform` is an error also where it has no effect.
        _ = try requestedPlatform(of: stage)
        let scope = try InstructionScope(of: index, in: self) { finished[$0]?.scope }
        let steps = try StepCounter(of: index, in: self)
        var start: Start
        if let name = try baseName(of: index) {
            start = try from(image: name, stage, steps)
        } else if case .stage(let other) = references.bases[index] {
            start = from(stage: other)
        } else {
            start = Start(platform: StagePlatform(programs: recipe.platform), base: .text(references.baseNames[index]))
        }
        let path: [ConfigChange] =
            scope.addsPath ? [.environment(name: "PATH", value: InstructionScope.defaultPath)] : []
        // Input records hash these changes in this order.
        start.pending += resets(of: index).map(ConfigChange.reset) + path
        if start.hasTriggers { start.pending.append(.reset(.onbuild)) }
        if case .scratch = references.bases[index] {
            start.pending.append(.workingDirectory(scope.config.workingDirectory))
        }
        let names = try StagedScope(
            recipe: recipe, globals: stagedGlobals, baseEnvironment: scope.config.environment)
        return Walk(
            index: index, image: imageName(of: index), platform: start.platform, scope: scope, names: names,
            steps: steps,
            last: start.last, base: start.base, pending: start.pending)
    }

    private mutating func from(image name: BaseName, _ stage: BuildStage, _ steps: StepCounter) throws(StagingError)
        -> Start
    {
        let last = try baseStage(named: name, place: stage.location, position: steps.position)
        return Start(
            platform: try platform(on: name, stage), last: last, base: .text(references.baseNames[stage.index]),
            hasTriggers: bases[name]?.config.config.onBuild.isEmpty == false)
    }

    private func from(stage index: Int) -> Start {
        let below = finished[index]
        return Start(
            platform: below?.platform ?? StagePlatform(programs: recipe.platform), pending: below?.pending ?? [],
            last: below?.last, base: below?.last.map(DigestWord.imageName),
            hasTriggers: recipe.dockerfile.stages[index].instructions.contains { $0.instruction.keyword == .onbuild })
    }

    /// werf takes the reference of another stage when no stage is built yet, so that it is empty in the inputs; the
    /// digest has it as its last part (Digests.md#staged-images).
    private mutating func appendFrom(_ stage: BuildStage, _ walk: inout Walk) {
        var text = ""
        var onStage: DigestWord?
        switch walk.base {
        case .text(let name): text = name
        default: onStage = walk.base
        }
        let inputs = StagedInputs.from(text, cacheVersion: recipe.image.cacheVersion)
        let rule = DigestRule(platform: recipe.platformInDigests, keyword: "FROM", inputs: inputs, base: onStage)
        walk.instructionCount = 1
        put(
            Stage(
                title: title(walk, "FROM", stage.original, stage.location), publicity: .published, parent: walk.last,
                work: .config, changes: walk.takePending(), rule: rule), &walk)
    }

    /// Adds a step for the target's pending changes, where no instruction has taken them.
    private mutating func finish(_ stage: BuildStage, _ walk: inout Walk) throws {
        guard !walk.hasStages || !walk.pending.isEmpty else { return }
        // Without `hasFromStage`, werf 2 refuses a stage with nothing but FROM, so it has only werf 3's meaning.
        guard !recipe.image.staged else { return appendFrom(stage, &walk) }
        guard walk.index == references.target, walk.last == nil || !walk.pending.isEmpty else { return }
        try appendFrom(stage, Built(history: ""), &walk)
    }

    /// A step for the FROM of an unstaged image.
    private mutating func appendFrom(_ stage: BuildStage, _ made: Built, _ walk: inout Walk) throws {
        let origins = origins(made, walk)
        let rule = try stepRule(made.work, origins, stage.location)
        put(
            Stage(
                title: title(walk, "FROM", stage.original, stage.location), publicity: .step, parent: walk.last,
                work: made.work, changes: walk.takePending(), history: made.history.isEmpty ? nil : made.history,
                rule: rule, origins: origins), &walk)
    }

    private mutating func lower(_ located: LocatedInstruction, _ walk: inout Walk) throws {
        try Task.checkCancellation()
        let names = recipe.image.staged ? try walk.names.inputs(of: located, self, actual: walk.scope.environment) : []
        if case .arg(let arg) = located.instruction {
            let declared = try walk.scope.declare(
                arg, at: located.location, given: recipe.givenArguments, globals: globals)
            let line = declared.reduce("ARG") { $0 + " " + $1.key + ($1.value.map { "=" + $0 } ?? "") }
            if recipe.image.docker != nil { walk.pending.append(.history(createdBy: line, isEmptyLayer: true)) }
            return
        }
        let expanded: Instruction
        do {
            expanded = try located.expanded(with: walk.scope.expander, walk.scope.environment).instruction
        } catch {
            throw StagingError(place: error.location.description, reason: error.message)
        }
        var made = try make(expanded, located, &walk)
        made.isRevised =
            Revision.affects(
                expanded, user: walk.scope.config.user, hostname: builtIns.hostname, scope: walk.scope)
            || made.work.mounts.contains(where: \.setsEmptyVariable)
        try walk.count(expanded, &made.work, at: located.location, in: self)
        try append(made, located, names, &walk)
    }
}
