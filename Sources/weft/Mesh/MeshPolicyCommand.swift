// `weft mesh policy`: shows, checks, tries and applies the classes and login rules of all nodes.
import ArgumentParser
import CommandSupport
import MeshAccess
import MeshAdmin
import MeshPolicy
import MeshSetup

struct MeshPolicyCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "policy", abstract: "Set the classes and login rules of all nodes, without a restart.",
        discussion: """
            A policy is a YAML file with the keys `classes` and `login` of a node's config, which it replaces. Run `apply` \
            and `reset` as root on the host where `weft mesh init` ran.

            EXAMPLES
              weft mesh policy                      what is in force on each node
              weft mesh policy show >policy.yaml    start from what is in force
              weft mesh policy check policy.yaml    needs no mesh
              weft mesh policy apply policy.yaml --dry-run
              weft mesh policy apply policy.yaml
              weft mesh policy match repository_owner_id=65 event_name=pull_request
            """,
        subcommands: [Status.self, Show.self, Check.self, Apply.self, Reset.self, Match.self],
        defaultSubcommand: Status.self)

    struct Signer: ParsableArguments {
        @Option(
            name: .customLong("dir"),
            help: "The first node's directory, or an offline CA's. (default: $WEFT_NODE_DIR, else /etc/weft)",
            completion: .directory)
        var directory: String?

        func files() throws -> AuthorityDirectory { try FirstNode.authority(in: directory) }
    }

    struct Status: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "status", abstract: "Show which policy is in force on each node.")

        @OptionGroup var flags: MeshFlags

        func run() async throws {
            let report = try await flags.ask { client, _ in
                PolicyReport(try await PolicyRound(client).survey(), authority: client.mesh)
            }
            if flags.json { return try flags.show(report) }
            report.printTable()
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show", abstract: "Print the mesh's policy, or without one the same keys of a node's config.")

        @OptionGroup var flags: MeshFlags

        func run() async throws {
            let (yaml, source, isShared) = try await flags.ask { client, _ in
                try await PolicyRound(client).survey().text()
            }
            if flags.json { return try flags.show(["yaml": yaml, "source": source]) }
            if !isShared { Failure.note("The mesh has no policy. This is from \(source).") }
            Output.line(
                yaml.utf8.last == UInt8(ascii: "\n") ? String(decoding: yaml.utf8.dropLast(), as: UTF8.self) : yaml)
        }
    }

    struct Check: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "check", abstract: "Check a policy file, without a mesh.")

        @Argument(help: "The policy.", completion: .file())
        var file: String

        func run() async throws {
            _ = try PolicyDraft(file: file)
            Output.line("\(file) is valid")
        }
    }

    struct Apply: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "apply", abstract: "Check a policy file, show the difference, and apply it to all nodes.")

        @Argument(help: "The policy.", completion: .file())
        var file: String

        @Flag(help: "Only check it and show the difference. This needs no CA key.")
        var dryRun = false

        @OptionGroup var signer: Signer
        @OptionGroup var flags: MeshFlags

        func run() async throws {
            let draft = try PolicyDraft(file: file)
            let files = dryRun ? nil : try signer.files()
            let isQuiet = flags.json
            let report = try await flags.ask { client, _ in
                let round = try await PolicyRound(client)
                var survey = try await round.survey(checking: draft)
                try survey.requireConsent()
                let differences = try survey.differences(to: draft)
                if !isQuiet { PolicyReport.print(differences) }
                if let files { survey = try await round.apply(draft, after: survey, signedIn: files) }
                return PolicyReport(survey, authority: client.mesh, differences: differences)
            }
            if flags.json { try flags.show(report) } else if !dryRun { report.printOutcome() }
            report.warn()
            if !dryRun, !report.isEnforced { throw ExitCode.failure }
        }
    }

    struct Reset: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "reset", abstract: "Remove the mesh's policy: each node returns to its own config.")

        @OptionGroup var signer: Signer
        @OptionGroup var flags: MeshFlags

        func run() async throws {
            let files = try signer.files()
            let report = try await flags.ask { client, _ in
                let round = try await PolicyRound(client)
                return PolicyReport(
                    try await round.apply(nil, after: round.survey(), signedIn: files), authority: client.mesh)
            }
            if flags.json { try flags.show(report) } else { report.printTable() }
            if !report.isEnforced { throw ExitCode.failure }
        }
    }

    struct Match: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "match", abstract: "Show the rule that a job with these claims would match.",
            discussion: "The exit code is 1 if there is none. A token's signature, audience and expiry are not checked."
        )

        @Argument(
            help: ArgumentHelp("Claims of the job. With `iss`, only that issuer is tried.", valueName: "name=value"))
        var assignments: [String] = []

        @Option(help: ArgumentHelp("A token, or its claims as JSON.", valueName: "file"), completion: .file())
        var claims: String?

        @Option(help: ArgumentHelp("Try this policy instead of the mesh's.", valueName: "file"), completion: .file())
        var policy: String?

        @OptionGroup var flags: MeshFlags

        func validate() throws {
            guard claims != nil || !assignments.isEmpty else {
                throw ValidationError("Missing the claims: NAME=VALUE, or --claims FILE.")
            }
        }

        func run() async throws {
            let given = try GivenClaims(document: claims.map(SettingsFile.text), assignments: assignments)
            let (yaml, source, _) =
                if let policy { (try SettingsFile.text(policy), policy, false) } else {
                    try await flags.ask { client, _ in try await PolicyRound(client).survey().text() }
                }
            let matches = try PolicyMatch.all(of: given, in: yaml, source: source)
            if flags.json { try flags.show(matches) } else { matches.flatMap(\.lines).forEach(Output.line) }
            if matches.allSatisfy({ $0.class == nil }) { throw ExitCode.failure }
        }
    }
}
