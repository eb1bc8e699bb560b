// `weft ca deny`: a certificate, or all of a name, that is not believed any more; the mesh hears of it at once.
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
              weft ca deny                    resend the revocation list to the mesh

            Revoking a name revokes all its certificates, including future ones. Revoking a serial number revokes \
            that certificate and all its renewals, whoever renewed it; `weft ca issue --force` issues a valid \
            replacement. The revocation list is signed with the CA key and sent to every reachable node. Nodes pass \
            it on to each other and to their clients within seconds.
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
        let signer = try files.authority()
        let old = try CertificateFiles.readIfPresent(files.denied) ?? DenyList.heading
        let list = try SignedDenyList(signing: try changed(old), after: old, by: signer, now: Clock.seconds)
        try CertificateFiles.write(list.text, to: files.denied, isSecret: false, replaces: true)
        try files.spreadDenied()
        if let subject,
            !files.entries().contains(where: {
                $0.name == subject || (try? $0.files.read().isOfLineage(subject)) == true
            })
        {
            Failure.note("Warning: no node or client `\(subject)` found in \(files.path).")
        }
        let outcome = try await DenialRound(files: files, authority: signer).tell(list)
        if authority.json {
            return Output.line(
                try JSONText.of(Row(denied: list.list.count, told: outcome.told, silent: outcome.silent)))
        }
        Output.line("Revoked entries in \(files.denied): \(list.list.count). \(Self.words(outcome))")
    }

    private struct Row: Encodable {
        let denied: Int
        let told: [String]
        let silent: [String]
    }

    /// The text of the list, with the subject's line or without it.
    private func changed(_ old: String) throws -> String {
        let text = SignedDenyList.unsigned(old)
        guard let subject else { return text }
        guard undo else { return text + (try DenyList.line(for: subject, reason: reason)) }
        guard let rest = DenyList.text(text, without: subject) else {
            throw UsageError("`\(subject)` is not revoked: it is not listed in \(authority.files.denied).")
        }
        return rest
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
