// `weft ca deny`: revokes a certificate or a name, and tells the mesh at once.
import ArgumentParser
import CommandSupport
import MeshAdmin
import PKI
import SystemPackage

struct CADenyCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "deny", abstract: "Revoke a certificate.",
        discussion: """
            EXAMPLES
              weft ca deny ann --reason 'left the team'
              weft ca deny 4c1f… --reason 'lost laptop'   serial from weft ca list --json
              weft ca deny ann --undo
              weft ca deny                    sync the revocation list with the mesh

            Revoking a name revokes all its certificates, including future ones. Revoking a serial number revokes \
            that certificate and all its renewals, whoever renewed it; `weft ca issue --force` issues a valid \
            replacement. The revocation list is signed with the CA key and sent to every reachable node. Nodes pass \
            it on to each other and to their clients within seconds. A revoked voter is removed from the ledger.
            """)

    @Argument(help: "Name of a node or client, or a certificate's serial number.")
    var subject: String?

    @Option(help: "Reason for the revocation, shown to the revoked node or client.")
    var reason = ""

    @Flag(help: "Undo the revocation.")
    var undo = false

    @OptionGroup var authority: AuthorityFlags

    func validate() throws {
        guard subject != nil || (!undo && reason.isEmpty) else {
            throw ValidationError("Missing the name of a node or client.")
        }
    }

    func run() async throws {
        let files = authority.files
        let edit = subject.map { undo ? Revocations.Edit.lift($0) : .revoke($0, reason: reason) }
        let outcome = try await DenialRound(files: files).run(edit)
        if let subject,
            !files.entries().contains(where: {
                $0.name == subject || (try? $0.files.read().isOfLineage(subject)) == true
            })
        {
            Failure.note(
                "Warning: no node or client `\(subject)` found in \(files.path). CI jobs that log in are not listed there."
            )
        }
        defer { outcome.voters.advice.forEach(Failure.note) }
        let row = Row(
            denied: outcome.count, told: outcome.told, silent: outcome.silent, removedVoters: outcome.voters.removed,
            pendingVoters: outcome.voters.pending)
        if authority.json { return Output.line(try JSONText.of(row)) }
        Output.line("Revoked entries in \(files.denied): \(outcome.count). \(Self.words(outcome))")
    }

    private struct Row: Encodable {
        let denied: Int
        let told: [String]
        let silent: [String]
        let removedVoters: [String]
        /// Revoked, and not removed yet.
        let pendingVoters: [String]
    }

    private static func words(_ outcome: DenialRound.Outcome) -> String {
        let silent = outcome.silent.joined(separator: ", ")
        guard !outcome.told.isEmpty else {
            return silent.isEmpty
                ? "There are no nodes to notify."
                : "No node is reachable (\(silent)): run `weft ca deny` on a host that can reach one, or copy the file "
                    + "to a node's directory."
        }
        let told = "Notified nodes: \(outcome.told.joined(separator: ", "))"
        return silent.isEmpty
            ? told + "." : told + ". \(silent) did not respond; the other nodes will pass the list on."
    }
}
