// What werf hashes of each instruction of an unstaged image (Digests.md#unstaged-images).
import Dockerfiles
import Images
import Projects
import Stages

/// Walks one Dockerfile stage. An argument hides a variable of the same name, as in werf's table.
struct UnstagedInputs {
    private let recipe: ImageRecipe
    private let names: any ContextDigests
    private let globals: [String: String]
    private let given: [String: String]
    private let expander: WerfExpander
    /// The inputs are exactly werf 3's, without those that weft adds to werf 2's.
    private let isAnchor: Bool
    private var arguments: [String: String] = [:]
    private var variables: [String: String] = [:]
    /// Both, as instructions see them.
    private var values: [String: String] = [:]

    init(_ recipe: ImageRecipe, globals: [String: String], names: any ContextDigests, isAnchor: Bool) {
        self.isAnchor = isAnchor
        self.recipe = recipe
        self.names = names
        self.globals = globals
        given = recipe.werfGivenArguments
        expander = WerfExpander(recipe.dockerfile)
    }

    /// The stage's own inputs, and those that its ONBUILD triggers give to stages on top of it.
    mutating func inputs(of stage: BuildStage) throws -> (own: [DigestRuleInput], onBuild: [DigestRuleInput]) {
        var inputs = recipe.image.addHost.map { DigestRuleInput("addHost", words: [.text($0)]) }
        var onBuild: [DigestRuleInput] = []
        let base = try expander.expand(stage.base, globals, at: stage.location)
        inputs.append(DigestRuleInput("base of stage \(stage.index)", words: [.text(base)]))
        for located in stage.instructions {
            guard case .onbuild(let onbuild) = located.instruction else {
                inputs += try self.inputs(of: located)
                continue
            }
            inputs.append(DigestRuleInput(located.location.description, words: [.text(onbuild.expression)]))
            // Where the stage is no base, nobody follows the trigger, whatever it says.
            if let trigger = try? onbuild.trigger() { onBuild += try self.trigger(trigger) }
        }
        return (inputs, onBuild)
    }

    private mutating func inputs(of located: LocatedInstruction) throws -> [DigestRuleInput] {
        switch located.instruction {
        case .arg(let arg): return try declare(arg, located)
        case .env(let pairs): return try set(pairs, located)
        case .unset(.env, let written):
            let inputs = try texts(located, values)
            for name in try written.map({ try expander.expand($0, values, at: located.location) }) {
                arguments[name] = nil
                variables[name] = nil
                values[name] = nil
            }
            return inputs
        default: return try texts(located, values)
        }
    }

    /// A trigger sees the variables of the stage that brings it, and neither its arguments nor the given ones.
    private func trigger(_ located: LocatedInstruction) throws -> [DigestRuleInput] {
        var pairs: [(key: String, value: String)]
        let keyword: String
        switch located.instruction {
        case .arg(let arg):
            keyword = "ARG"
            pairs = arg.arguments.map { ($0.key, $0.value ?? "") }
        case .env(let written):
            keyword = "ENV"
            pairs = written.map { ($0.key, $0.value) }
        default: return try texts(located, variables)
        }
        for index in pairs.indices {
            pairs[index].key = try expander.expand(pairs[index].key, variables, at: located.location)
            pairs[index].value = try expander.expand(pairs[index].value, variables, at: located.location)
        }
        return pairs.map { input(located, "\(keyword) \($0.key)=\($0.value)") }
    }

    private func texts(_ located: LocatedInstruction, _ values: [String: String]) throws -> [DigestRuleInput] {
        var inputs: [DigestRuleInput]
        switch located.instruction {
        case .copy(let copy):
            inputs = [input(located, located.original)]
            if copy.from == nil { inputs.append(try files(copy.sources.paths, located, values)) }
        case .add(let add):
            inputs = [input(located, located.original), try files(add.sources.paths, located, values)]
        case .run(let run): inputs = [try text(located, values)] + (try boundFiles(run, located, values))
        default: inputs = [try text(located, values)]
        }
        return isAnchor ? inputs : inputs + documents(located)
    }

    /// The instruction as one word. What a shell is to expand need not be a word for werf, which fails then: such an
    /// instruction goes into the name as it is written.
    private func text(_ located: LocatedInstruction, _ values: [String: String]) throws(StagingError) -> DigestRuleInput
    {
        switch located.instruction {
        case .run, .cmd, .entrypoint, .healthcheck, .maintainer, .shell:
            if let word = try? expander.werf.word(located.original, values) { return input(located, word) }
            return DigestRuleInput(
                located.location.description, words: [.text(located.original), .text("as it is written")])
        default: return input(located, try expander.expand(located.original, values, at: located.location))
        }
    }

    /// werf leaves the content of here-documents out, so that a changed script keeps its name; ours are told apart.
    private func documents(_ located: LocatedInstruction) -> [DigestRuleInput] {
        located.heredocs.map {
            DigestRuleInput("\(located.location) <<\($0.name)", words: [.text($0.content)])
        }
    }

    /// What a step sees of the context without copying it. werf leaves it out, so that a changed source keeps its name.
    private func boundFiles(
        _ run: RunInstruction, _ located: LocatedInstruction, _ values: [String: String]
    ) throws -> [DigestRuleInput] {
        // As it was parsed it knows of each mount only the stage that it shows.
        guard run.mounts.contains(where: \.from.isEmpty),
            case .run(let run)? = try? located.instruction.expanded(
                with: isAnchor ? Expander(unset: .keep) : expander.werf, values
            ).instruction
        else { return [] }
        let paths = run.mounts.filter { $0.kind == .bind && $0.from.isEmpty }.map {
            $0.source.isEmpty ? "." : $0.source
        }
        guard isAnchor else { return paths.isEmpty ? [] : [try checksum(paths, located)] }
        // werf 3 hashes each mount by itself, and takes its source for a path, not for a glob.
        return try paths.map { path in
            let glob = path.map { #"\*?[]{}"#.contains($0) ? "\\\($0)" : "\($0)" }.joined()
            return try checksum([hasUnsetVariable(path, values) ? "." : glob], located)
        }
    }

    private func files(
        _ sources: [String], _ located: LocatedInstruction, _ values: [String: String]
    ) throws -> DigestRuleInput {
        if isAnchor, sources.contains(where: { hasUnsetVariable($0, values) }) { return try checksum(["."], located) }
        var paths: [String] = []
        for source in sources { paths.append(try expander.expand(source, values, at: located.location)) }
        return try checksum(paths, located)
    }

    /// The base may set the variable, so werf 3 counts the whole context.
    private func hasUnsetVariable(_ text: String, _ values: [String: String]) -> Bool {
        (try? expander.werf.expand(text, values).missing.isEmpty) == false
    }

    private func checksum(_ paths: [String], _ located: LocatedInstruction) throws -> DigestRuleInput {
        let checksum = try placed(located.location.description) { try names.unstagedChecksum(sources: paths) }
        return DigestRuleInput("files of \(located.location)", words: [.text(checksum)])
    }

    /// A given value, the default, or where there is none the value before FROM; each argument sees those before it.
    private mutating func declare(
        _ arg: ArgInstruction, _ located: LocatedInstruction
    ) throws(StagingError) -> [DigestRuleInput] {
        var inputs: [DigestRuleInput] = []
        for argument in arg.arguments {
            let key = try expander.expand(argument.key, values, at: located.location)
            let written = argument.value ?? ""
            let value: String
            if let known = given[key] {
                value = known
            } else if written.isEmpty {
                value = globals[key] ?? ""
            } else {
                value = try expander.expand(written, values, at: located.location)
            }
            arguments[key] = value
            values[key] = value
            inputs.append(input(located, "ARG \(key)=\(value)"))
        }
        return inputs
    }

    private mutating func set(
        _ pairs: [KeyValuePair], _ located: LocatedInstruction
    ) throws(StagingError) -> [DigestRuleInput] {
        var inputs: [DigestRuleInput] = []
        for pair in pairs {
            let key = try expander.expand(pair.key, values, at: located.location)
            let value = try expander.expand(pair.value, values, at: located.location)
            variables[key] = value
            if arguments[key] == nil { values[key] = value }
            inputs.append(input(located, "ENV \(key)=\(value)"))
        }
        return inputs
    }

    private func input(_ located: LocatedInstruction, _ text: String) -> DigestRuleInput {
        DigestRuleInput(located.location.description, words: [.text(text)])
    }
}
