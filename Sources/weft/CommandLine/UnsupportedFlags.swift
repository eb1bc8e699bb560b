// Flags of werf that this version has no answer to: said in words, since a script that sets them expects something.
import BuildDriver
import CommandSupport

/// One of werf's flags that weft does not have (Werf.md#what-weft-lacks).
struct UnsupportedFlag: Sendable {
    enum Meaning: Sendable {
        /// The result would be another one: an error.
        case result
        /// Only what is looked up where, or how fast: a warning.
        case speed
        /// Nothing that a build here depends on: a warning for the flag, silence for the variable.
        case nothing
        /// The same for a flag that `weft build` has.
        case ofBuild
    }

    let flag: String
    let meaning: Meaning
    let kind: EnvironmentFlag.Kind
    /// What to do instead, as the end of a sentence; empty when there is nothing to say.
    let advice: String
    /// Values that weft has, of a text: the flag is then the command's.
    let known: [String]

    init(
        _ flag: String, _ meaning: Meaning, _ kind: EnvironmentFlag.Kind = .text, advice: String = "",
        known: [String] = []
    ) {
        self.flag = flag
        self.meaning = meaning
        self.kind = kind
        self.advice = advice
        self.known = known
    }

    var takesValue: Bool {
        switch kind {
        case .text, .list: true
        case .isSet, .isNotCleared: false
        }
    }

    /// The variable of `environment` that sets it.
    func variable(in environment: [String: String]) -> String? {
        let name = EnvironmentFlag(flag, kind).names[0]
        switch kind {
        case .text: return environment[name].map { !$0.isEmpty && !known.contains($0) } == true ? name : nil
        case .isSet, .isNotCleared: return EnvironmentFlags.isTrue(environment[name] ?? "") ? name : nil
        case .list: return environment.filter { $0.key.hasPrefix(name + "_") && !$0.value.isEmpty }.keys.min()
        }
    }
}

enum UnsupportedFlags {
    struct Outcome {
        /// The command line without the flags that mean nothing here.
        var arguments: [String]
        var warnings: [String] = []
    }

    static let all: [UnsupportedFlag] =
        [
            UnsupportedFlag("--final-repo", .ofBuild), UnsupportedFlag("--add-custom-tag", .ofBuild, .list),
            UnsupportedFlag("--use-custom-tag", .result, advice: "tag images with --add-custom-tag"),
            UnsupportedFlag("--follow", .result, .isSet), UnsupportedFlag("--virtual-merge", .result, .isSet),
            UnsupportedFlag(
                "--backend-network", .result, advice: "the supported networks are default, host and none",
                known: BackendNetwork.allCases.map(\.rawValue)),
            UnsupportedFlag("--ssh-key", .speed, .list),
            UnsupportedFlag("--introspect-error", .result, .isSet),
            UnsupportedFlag("--introspect-before-error", .result, .isSet),
            UnsupportedFlag("--introspect-stage", .result, .list),
            UnsupportedFlag("--use-build-report", .result, .isSet),
            UnsupportedFlag("--allow-includes-update", .nothing, .isSet),
            UnsupportedFlag("--skip-image-spec-stage", .ofBuild, .isSet),
            UnsupportedFlag("--docker-options", .result),
            UnsupportedFlag("--meta-repo", .nothing), UnsupportedFlag("--tmp-dir", .nothing),
            UnsupportedFlag("--log-project-dir", .nothing, .isSet),
            UnsupportedFlag("--log-time-format", .nothing),
            UnsupportedFlag("--disable-auto-host-cleanup", .nothing, .isSet),
            UnsupportedFlag("--allowed-backend-storage-volume-usage", .nothing),
            UnsupportedFlag("--allowed-backend-storage-volume-usage-margin", .nothing),
            UnsupportedFlag("--allowed-local-cache-volume-usage", .nothing),
            UnsupportedFlag("--allowed-local-cache-volume-usage-margin", .nothing),
        ] + registryFlags

    /// Only werf's cleanup needs to know the registry's make; credentials come from the docker config here.
    private static let registryFlags: [UnsupportedFlag] = ["--repo-", "--final-repo-"].flatMap { prefix in
        [
            "container-registry", "docker-hub-username", "docker-hub-password", "docker-hub-token", "github-token",
            "harbor-username", "harbor-password", "quay-token",
        ].map { UnsupportedFlag(prefix + $0, .nothing) }
    }

    /// Takes what means nothing out of `arguments`; throws for what would change the result.
    /// - Parameter own: the command's flags, which are left as they are.
    static func check(
        _ arguments: [String], in environment: [String: String], besides own: [EnvironmentFlag]
    ) throws -> Outcome {
        let names = Set(own.map(\.flag))
        let missing = all.filter { !names.contains($0.flag) }
        var outcome = try checked(arguments, missing)
        for flag in missing {
            guard let variable = flag.variable(in: environment) else { continue }
            switch flag.meaning {
            case .result:
                throw UsageError(
                    "\(variable): \(flag.flag) is not supported by this version of weft; unset the variable\(advice(flag))"
                )
            case .speed:
                outcome.warnings.append("\(variable): \(flag.flag) is not supported by this version and has no effect")
            case .nothing, .ofBuild: break
            }
        }
        return outcome
    }

    private static func checked(_ arguments: [String], _ missing: [UnsupportedFlag]) throws -> Outcome {
        var outcome = Outcome(arguments: [])
        var rest = arguments[...]
        while let argument = rest.popFirst() {
            guard argument != "--" else {
                outcome.arguments += [argument] + rest
                break
            }
            guard let flag = missing.first(where: { argument == $0.flag || argument.hasPrefix($0.flag + "=") }) else {
                outcome.arguments.append(argument)
                continue
            }
            let value = argument == flag.flag ? rest.first : String(argument.dropFirst(flag.flag.count + 1))
            guard !flag.known.contains(value ?? "") else {
                outcome.arguments.append(argument)
                continue
            }
            guard flag.meaning != .result else {
                throw UsageError(
                    "\(flag.flag) is a flag of werf that this version of weft does not support\(advice(flag))")
            }
            let reason =
                flag.meaning == .ofBuild
                ? "has no effect here: it is for `weft build`" : "is not supported by this version and has no effect"
            outcome.warnings.append("\(flag.flag) \(reason)")
            if flag.takesValue, argument == flag.flag { _ = rest.popFirst() }
        }
        return outcome
    }

    private static func advice(_ flag: UnsupportedFlag) -> String { flag.advice.isEmpty ? "" : "; " + flag.advice }
}
