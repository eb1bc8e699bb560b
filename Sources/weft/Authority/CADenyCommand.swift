// `weft ca deny`: a certificate, or all of a name, that is not believed any more; the mesh hears of it at once.
import ArgumentParser
import Authority
import SystemPackage

struct CADenyCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "deny", abstract: "Do not believe a certificate any more, though it is valid.",
        discussion: """
            EXAMPLES
              weft ca deny ann --reason 'left the team'
              weft ca deny 4c1f… --reason 'lost laptop'   (weft ca list --json has it)
              weft ca deny ann --undo
              weft ca deny                    tell the mesh again whom it denies

            A name denies all its certificates, those to come too. A serial number denies one certificate and all that it was \
            renewed to, whoever did it; `weft ca issue --force` gives its owner one that is good. The list is signed with the \
            authority's key and given to every node that answers from here; nodes tell each other and their clients, within \
            seconds.
            """)

    @Argument(help: "Name of a node or client, or a certificate's serial number.")
    var subject: String?

    @Option(help: "Why; it is shown to who is denied.")
    var reason = ""

    @Flag(help: "Believe it again.")
    var undo = false

    @OptionGroup var authority: AuthorityFlags

    func validate() throws {
        guard subject != nil || (!undo && reason.isEmpty) else { throw ValidationError("Who? Name a node or client.") }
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
            Failure.note("Warning: `\(subject)` is nobody in \(files.path).")
        }
        let outcome = try await DenialRound(files: files, authority: signer).tell(list)
        if authority.json {
            return Output.line(
                try JSONText.of(Row(denied: list.list.count, told: outcome.told, silent: outcome.silent)))
        }
        Output.line("\(files.denied) denies \(list.list.count) now. \(Self.words(outcome))")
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
            throw UsageError("`\(subject)` is not denied: \(authority.files.denied) does not name it.")
        }
        return rest
    }

    private static func words(_ outcome: DenialRound.Outcome) -> String {
        let silent = outcome.silent.joined(separator: ", ")
        guard !outcome.told.isEmpty else {
            return silent.isEmpty
                ? "There is no node to be told."
                : "No node answers from here (\(silent)): say `weft ca deny` where one does, or copy the file to a node's folder."
        }
        let told = "The mesh knows: \(outcome.told.joined(separator: ", "))"
        return silent.isEmpty ? told + "." : told + ". \(silent) did not answer, and will hear of it from the others."
    }
}
