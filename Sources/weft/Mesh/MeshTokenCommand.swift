// `weft mesh token`: creates, lists and revokes join tokens.
import ArgumentParser
import CommandSupport
import Enrollment
import MeshAdmin
import MeshSetup
import Reports
import Settings

extension JoinRole: ExpressibleByArgument {}

struct MeshTokenCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "token", abstract: "Create, list and revoke join tokens.",
        discussion: """
            Run these commands as root on the host where `weft mesh init` ran.

            EXAMPLES
              weft mesh token create voter --uses 2     two more permanent hosts
              weft mesh token create node --uses 20     laptops and spot hosts
              weft mesh token create node --pool        for a launch template
              weft mesh token create client --name ci --class ci --days 90
              weft mesh token list
              weft mesh token revoke 3f1c09a2b7d4
            """,
        subcommands: [Create.self, List.self, Revoke.self], defaultSubcommand: List.self)

    struct Flags: ParsableArguments {
        @Option(
            name: .customLong("dir"), help: "The first node's directory. (default: $WEFT_NODE_DIR, else /etc/weft)",
            completion: .directory)
        var directory: String?

        @Flag(help: "Print JSON.")
        var json = false
    }

    private struct Row: Encodable {
        let id: String
        let role: String
        let `class`: String
        /// The first of them is `class`.
        let classes: [String]
        let server: Bool
        let name: String?
        let usesLeft: Int
        let expires: String
        /// Its uses are not counted.
        let pool: Bool
        /// Only when it is created.
        var token: String?
        var address: String?

        init(_ record: TokenRecord) {
            id = record.id
            role = record.grant.role.rawValue
            name = record.grant.name
            pool = record.grant.isPool
            `class` = record.grant.buildClass
            classes = record.grant.classes
            server = record.grant.isServer == true
            usesLeft = record.usesLeft
            expires = Clock.text(record.expires)
        }
    }

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "create", abstract: "Create a join token, and print the command that uses it.")
        static let usualLifetime = TimeSpan(.seconds(3_600))

        @Argument(help: "A voter is a node that may keep the ledger; a node never does.")
        var role: JoinRole

        @Option(
            name: .customLong("class"),
            help:
                "Build class of the client, or of builds on the node's host. Repeat it for a server of several classes. (default: that of --name, else default)"
        )
        var classes: [String] = []

        @Flag(help: "For `weft docker serve`: it may use the cache of every job and client of its classes.")
        var server = false

        @Option(help: "The only name that the holder may take. It replaces a node or client of that name.")
        var name: String?

        @Option(help: "How many hosts may join with it.")
        var uses = 1

        @Option(help: ArgumentHelp("How long the token is valid, at most 7d. (default: 1h)", valueName: "duration"))
        var ttl: String?

        @Flag(help: "For nodes that come and go: unlimited uses, and a --ttl of up to 3650d, by default 365d.")
        var pool = false

        @Option(
            help: ArgumentHelp("With --pool: when an absent node is forgotten. (default: 1h)", valueName: "duration"))
        var forgetAfter: String?

        @Option(help: "Lifetime of a client's certificate in days. (default: 30)")
        var days: Int?

        @OptionGroup var flags: Flags

        func validate() throws {
            guard (1...EnrollmentState.usesMax).contains(uses) else {
                throw ValidationError("--uses=\(uses): must be 1 to \(EnrollmentState.usesMax).")
            }
            guard name == nil || uses == 1 else { throw ValidationError("A token with --name is for one use.") }
            guard !pool || role == .node && name == nil && uses == 1 else {
                throw ValidationError("--pool is only for node tokens, without --name and --uses.")
            }
            guard pool || forgetAfter == nil else { throw ValidationError("--forget-after is only for --pool.") }
            guard !server || role == .client else { throw ValidationError("--server is only for client tokens.") }
            guard days == nil || role == .client else { throw ValidationError("--days is only for client tokens.") }
            if let days, !(1...LifetimeFlags.daysMax).contains(days) {
                throw ValidationError("--days=\(days): must be 1 to \(LifetimeFlags.daysMax).")
            }
        }

        private func duration(_ flag: String, _ text: String) throws -> Duration {
            let limit = pool ? EnrollmentState.poolLifetimeMax : EnrollmentState.lifetimeMax
            guard let duration = TimeSpan(text)?.duration, (.seconds(1)...limit).contains(duration) else {
                throw ValidationError("\(flag)=\(text): must be 1s to \(TimeSpan(limit)), as in 30m.")
            }
            return duration
        }

        func run() async throws {
            let lifetime = try duration("--ttl", ttl ?? (pool ? "365d" : Self.usualLifetime.description))
            let absence = try forgetAfter.map { try duration("--forget-after", $0) }
            let first = try FirstNode(directory: flags.directory)
            var grant = try first.grant(role, classes: classes, isServer: server, name: name, days: days)
            if pool { grant = .pool(buildClass: grant.buildClass, forgetAfter: absence) }
            let (token, record) = try first.createToken(
                grant, uses: pool ? EnrollmentState.usesMax : uses, lifetime: lifetime)
            var row = Row(record)
            row.token = token.text
            row.address = first.address
            guard !flags.json else { return Output.line(try JSONText.of(row)) }
            let hosts = pool ? "any number of hosts" : uses == 1 ? "one host" : "\(uses) hosts"
            Failure.note(
                "Token \(row.id) is valid for \(hosts) until \(row.expires), "
                    + "and gives the class \(grant.classes.joined(separator: ", ")).")
            Output.line("weft mesh join \(first.address) \(token.text)")
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(commandName: "list", abstract: "List the valid join tokens.")

        @OptionGroup var flags: Flags

        func run() async throws {
            let tokens = try FirstNode(directory: flags.directory).enrollment.read().tokens
            let rows = tokens.filter { $0.usesLeft > 0 && $0.expires >= Clock.seconds }.map(Row.init)
            guard !flags.json else { return Output.line(try JSONText.of(rows)) }
            let table = rows.map {
                [
                    $0.id, $0.server ? "server" : $0.role, $0.classes.joined(separator: ","), $0.name ?? "-",
                    $0.pool ? "unlimited" : "\($0.usesLeft)", $0.expires,
                ]
            }
            let heads = ["ID", "ROLE", "CLASS", "NAME", "USES LEFT", "EXPIRES"]
            Output.line(TextTable.lines([heads] + table).joined(separator: "\n"))
        }
    }

    struct Revoke: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "revoke", abstract: "Revoke a join token. Hosts that have joined with it stay.")

        @Argument(help: "ID of the token, from `weft mesh token list`.")
        var id: String?

        @Flag(help: "Revoke all tokens, as after restoring the first node from a backup.")
        var all = false

        @OptionGroup var flags: Flags

        func validate() throws {
            guard all != (id != nil) else { throw ValidationError("Specify either a token's ID or --all.") }
        }

        func run() async throws {
            guard let id else {
                let ids = try FirstNode(directory: flags.directory).enrollment.update { $0.revokeAll() }
                return Output.line(
                    flags.json ? try JSONText.of(ids.map { ["revoked": $0] }) : "All tokens are revoked.")
            }
            guard try FirstNode(directory: flags.directory).enrollment.update({ $0.revoke(id) }) else {
                throw UsageError("no join token has that ID: see `weft mesh token list`")
            }
            Output.line(flags.json ? try JSONText.of(["revoked": id]) : "Token \(id) is revoked.")
        }
    }
}
