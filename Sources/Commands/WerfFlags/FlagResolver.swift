// Applies the table of werf's flags to one command's arguments and environment.
import CommandSupport
import SettingTables

package struct FlagResolver {
    package struct Outcome {
        /// For the parser.
        package var arguments: [String]
        package var warnings: [String] = []

        package init(arguments: [String]) { self.arguments = arguments }
    }

    private static let finalRepo = EnvironmentFlag("--final-repo", .numbered)

    private let command: WerfCommands
    private let declared: [EnvironmentFlag]
    private let environment: [String: String]

    /// - Parameter declared: the command's flags that have variables.
    package init(_ command: WerfCommands, declared: [EnvironmentFlag], environment: [String: String]) {
        self.command = command
        self.declared = declared
        self.environment = environment
    }

    /// werf takes flags before a command's name and between its words: `--dir app build` is `build --dir app`.
    package static func commandFirst(_ arguments: [String]) -> [String] {
        var path: [String] = []
        var flags: [String] = []
        var rest = arguments[...]
        while path.count < 2, let word = rest.popFirst() {
            guard word.hasPrefix("-") else {
                path.append(word)
                if WerfCommands.paths.contains(path.joined(separator: " ")) { return path + flags + rest }
                continue
            }
            let (name, value) = WrittenFlags.split(word)
            guard let flag = WerfFlagTable.rows.first(where: { $0.isNamed(name) }) else {
                break
            }
            flags.append(word)
            if flag.kind.takesValue, value == nil, let next = rest.popFirst() { flags.append(next) }
        }
        return arguments
    }

    /// The flags of the environment, then those of `arguments` that work. Throws for one that is refused.
    package func resolve(_ arguments: [String]) throws -> Outcome {
        let items = try WrittenFlags(arguments, lookUp: flag(named:)).items
        let given = Set(items.filter { $0.value != "" }.compactMap(\.flag?.name))
        var outcome = Outcome(arguments: try EnvironmentFlags.arguments(of: declared, in: environment, given: given))
        try checkRepeats(in: items)
        if !given.contains(Self.finalRepo.flag) { outcome.warnings += try checkNumberedRepos() }
        for item in items { try add(item, to: &outcome, given) }
        let ignored = try checkVariables(given)
        if !ignored.isEmpty, !outcome.arguments.prefix(while: { $0 != "--" }).contains("--log-quiet") {
            outcome.warnings.append("variables of werf that have no effect on weft: " + ignored.joined(separator: ", "))
        }
        return outcome
    }

    /// Otherwise the last value of a flag counts, as in werf. Two destinations may well mean both, as they do in werf 3.
    private func checkRepeats(in items: [WrittenFlags.Item]) throws {
        for name in ["--repo", "--final-repo", "--meta-repo", "--use-custom-tag"] {
            if name == Self.finalRepo.flag, command == .build { continue }
            let values = Set(items.filter { $0.flag?.name == name && $0.flag?.treatment == .works }.compactMap(\.value))
            if values.subtracting([""]).count > 1 {
                throw UsageError("\(name) takes one value, and has several: keep one")
            }
        }
    }

    /// Only `build` takes several final repos. Returns warnings.
    private func checkNumberedRepos() throws -> [String] {
        guard command != .build, let own = declared.first(where: { $0.flag == Self.finalRepo.flag }) else { return [] }
        let names = Self.finalRepo.members(in: environment)
        guard own.kind == .numbered else {
            // werf's cleanup does not read them either, so it deletes nothing from those repos.
            return names.filter { !own.names.contains($0) }.map { "\($0) has no effect here: pass --final-repo" }
        }
        guard Set(names.map { environment[$0] }).count > 1 else { return [] }
        throw UsageError(
            "\(names.joined(separator: " and ")) name several final repos, and only weft build takes more than one: "
                + "choose one with --final-repo")
    }

    private func flag(named name: String) -> WerfFlag? {
        let rows = WerfFlagTable.rows.filter { $0.isNamed(name) && applies($0) }
        return rows.first { !$0.commands.isDisjoint(with: command) }
            ?? rows.first { row in row.treatment == .works && declared.contains { $0.flag == row.name } }
            ?? declared.first { $0.flag == name }.map { WerfFlag(name, $0.kind) }
            ?? rows.first(where: \.isGlobal)
    }

    /// A command that declares a flag which it ignores or refuses says so itself.
    private func applies(_ row: WerfFlag) -> Bool {
        row.treatment == .works || !declared.contains { $0.flag == row.name }
    }

    private func add(_ item: WrittenFlags.Item, to outcome: inout Outcome, _ given: Set<String>) throws {
        guard let flag = item.flag else { return outcome.arguments += item.words }
        guard !item.words.isEmpty else {
            // An empty value is mostly a variable that was not set. In werf it clears what else is given.
            guard item.value == "", flag.treatment == .works else { return }
            let variable = try declared.first { $0.flag == flag.name }?.variable(in: environment)
            if ["--tag", "--add-custom-tag"].contains(flag.name) {
                throw UsageError("\(flag.name) has an empty value: write a tag, or remove the flag")
            }
            guard flag.kind != .list, let other = given.contains(flag.name) ? "another \(flag.name)" : variable else {
                return
            }
            throw UsageError("\(flag.name) is empty, and \(other) has a value: remove one of them")
        }
        switch flag.treatment {
        case .works:
            try Self.check(item.value, of: flag, source: "")
            outcome.arguments += item.words
        case .ignored:
            outcome.warnings.append("\(flag.name) has no effect here" + (flag.advice.isEmpty ? "" : ": " + flag.advice))
        case .refused:
            throw UsageError(
                "\(flag.name) is a flag of werf that this version of weft does not support here; \(flag.advice)")
        }
    }

    /// Returns those to warn of. Only variables that werf's command reads count.
    private func checkVariables(_ given: Set<String>) throws -> [String] {
        let builds = !command.isDisjoint(with: .building)
        if builds { try WerfVariableTable.check(environment, declared: declared) }
        let names = environment.filter { $0.key.hasPrefix("WERF_") && !$0.value.isEmpty }.keys
        guard !names.isEmpty else { return [] }
        // Only commands that read a project have a use for these.
        if declared.contains(where: { $0.flag == "--config" }) { try BooleanVariable.checkAll(in: environment) }
        var ignored = names.filter { name in
            builds && WerfVariableTable.backends.treatment(of: name) != nil
                && !declared.contains { $0.names.contains(name) }
        }
        for flag in WerfFlagTable.rows where flag.treatment != .works || !flag.values.isEmpty {
            guard !flag.commands.isDisjoint(with: command), !given.contains(flag.name), applies(flag),
                let variable = try flag.environment.variable(in: environment)
            else { continue }
            switch flag.treatment {
            case .works: try Self.check(environment[variable], of: flag, source: variable + ": ")
            case .ignored: if !WerfFlagTable.isJobWide(flag) { ignored.append(variable) }
            case .refused:
                throw UsageError(
                    "\(variable): \(flag.name) is not supported here by this version of weft; unset the variable; "
                        + flag.advice)
            }
        }
        return ignored.sorted()
    }

    private static func check(_ value: String?, of flag: WerfFlag, source: String) throws {
        guard let value, !flag.values.isEmpty, !flag.values.contains(value) else { return }
        throw UsageError(
            "\(source)\(flag.name)=\(value) is not supported; use one of \(flag.values.joined(separator: ", "))")
    }
}
