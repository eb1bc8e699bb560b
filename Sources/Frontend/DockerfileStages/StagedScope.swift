// werf's two passes of expansion over the instructions of a staged image (Digests.md#staged-images).
import Dockerfiles
import Images
import Projects
import Stages

/// What werf knows at an instruction. It keeps no order and no scopes: ARG and ENV share one table, the first pass
/// leaves unset variables as they are, the second sees the base's environment and the dependencies' values.
struct StagedScope {
    private let recipe: ImageRecipe
    private let globals: [String: String]
    /// The default PATH and the base's environment: what values of the table are expanded with.
    private let base: [String: String]
    /// ARG and ENV after the first pass.
    private(set) var table: [String: String] = [:]
    /// What the second pass knows: the base, the table with its own variables replaced, the dependencies' values.
    private var environment: [String: String]

    /// `globals` is the table of `StagedScope.globals`. Of a name that the base has twice the last value counts.
    init(
        recipe: ImageRecipe, globals: [String: String], baseEnvironment: EnvironmentList
    ) throws(StagingError) {
        self.recipe = recipe
        self.globals = globals
        var base = ["PATH": InstructionScope.defaultPath]
        for (name, value) in baseEnvironment.pairs { base[name] = value }
        self.base = base
        environment = base.merging(recipe.dependencyArguments) { $1 }
    }

    /// werf's table of ARGs before the first FROM: a name without a value is the empty text, dependencies' names are
    /// left out, and what can't be expanded is empty.
    static func globals(_ recipe: ImageRecipe) -> [String: String] {
        let expander = Expander(escape: recipe.dockerfile.directives.escape, unset: .keep)
        let given = recipe.werfArguments
        var table: [String: String] = [:]
        for argument in recipe.dockerfile.metaArgs.flatMap(\.arguments) {
            guard recipe.dependencyArguments[argument.key] == nil else { continue }
            let written = argument.value.flatMap { try? expander.word($0, table) } ?? ""
            table[argument.key] = given[argument.key] ?? written
        }
        return GlobalArguments.platformArguments(recipe.platforms).merging(table) { $1 }
    }

    private var firstPass: Expander { Expander(escape: recipe.dockerfile.directives.escape, unset: .keep) }
    private var secondPass: Expander { Expander(escape: recipe.dockerfile.directives.escape) }

    /// The inputs of the digest of `located`, and its effect on the table: an instruction doesn't see itself.
    ///
    /// - Parameter actual: the variables with which the instruction is built.
    mutating func inputs(
        of located: LocatedInstruction, _ lowering: DockerfileLowering, actual: [String: String]
    ) throws -> [DigestRuleInput] {
        let first = try expandedOnce(located)
        defer { apply(first) }
        if case .arg = first { return [] }
        return try inputs(of: first, located, lowering, actual: actual)
    }

    /// Returns the instruction after the first pass, and applies it to the table; nil for ARG, which is no stage.
    mutating func advance(over located: LocatedInstruction) throws -> Instruction? {
        let first = try expandedOnce(located)
        apply(first)
        if case .arg = first { return nil }
        return first
    }

    private func expandedOnce(_ located: LocatedInstruction) throws -> Instruction {
        try expand(located.instruction, located, firstPass, table)
    }

    private mutating func apply(_ first: Instruction) {
        switch first {
        case .env(let pairs):
            for pair in pairs { remember(pair.key, pair.value) }
        case .unset(.env, let names):
            for name in names {
                table[name] = nil
                environment[name] = nil
            }
        case .arg(let arg):
            let given = recipe.werfArguments
            for argument in arg.arguments where recipe.dependencyArguments[argument.key] == nil {
                if let value = given[argument.key] ?? argument.value ?? globals[argument.key] {
                    remember(argument.key, value)
                }
            }
        default: break
        }
    }

    private func inputs(
        of first: Instruction, _ located: LocatedInstruction, _ lowering: DockerfileLowering, actual: [String: String]
    ) throws -> [DigestRuleInput] {
        func inputs(expanding instruction: Instruction, with environment: [String: String]) throws -> [DigestRuleInput]
        {
            try StagedInputs(
                instruction: try expand(instruction, located, secondPass, environment), located: located,
                environment: environment, recipe: recipe, names: lowering.names
            ) { use in
                guard case .stage(let stage) = lowering.references.source(use) else { return nil }
                return lowering.finished[stage]?.last
            }.inputs()
        }
        // What the first pass has unescaped can fail the second, and werf's value of an argument can name a file that does
        // not exist. werf has no digest then, and one pass over the instruction as written counts.
        return try (try? inputs(expanding: first, with: environment))
            ?? (try? inputs(expanding: located.instruction, with: environment))
            ?? inputs(expanding: located.instruction, with: actual)
    }

    private func expand(
        _ instruction: Instruction, _ located: LocatedInstruction, _ expander: Expander, _ values: [String: String]
    ) throws(StagingError) -> Instruction {
        do {
            return try instruction.expanded(with: expander, values).instruction
        } catch {
            throw StagingError(place: located.location.description, reason: error.description)
        }
    }

    private mutating func remember(_ name: String, _ value: String) {
        table[name] = value
        guard recipe.dependencyArguments[name] == nil else { return }
        environment[name] = (try? secondPass.word(value, base)) ?? value
    }
}
