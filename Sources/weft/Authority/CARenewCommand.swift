// `weft ca renew`: a new key and certificate for who has one, with the same names and rights.
import ArgumentParser
import CommandSupport
import MeshAdmin
import PKI

struct CARenewCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "renew", abstract: "Renew the certificates of nodes and clients.",
        discussion: """
            EXAMPLES
              weft ca renew a        one node or client, with a new key
              weft ca renew --all    all nodes and clients in the CA directory
            """)

    @Argument(help: "Name of a node or client.")
    var name: String?

    @Flag(help: "Renew all nodes and clients, except revoked ones.")
    var all = false

    @OptionGroup var lifetime: LifetimeFlags
    @OptionGroup var authority: AuthorityFlags

    func validate() throws {
        guard all != (name != nil) else { throw ValidationError("Specify either a name or --all.") }
    }

    func run() async throws {
        let files = authority.files
        let signer = try files.authority()
        let denied = try DenyList(file: files.denied)
        let chosen = files.entries().filter { all || $0.name == name }
        guard !chosen.isEmpty else {
            throw UsageError(
                name.map { "`\($0)` has no certificate in \(files.path). `weft ca list` shows the issued ones." }
                    ?? "no certificates found in \(files.path). Issue one with `weft ca issue`.")
        }
        let ledger = try files.ledgerAuthority()
        var rows: [IssuedRow] = []
        for entry in chosen {
            let peer = try entry.files.read()
            if let reason = denied.isDenied(peer) {
                guard all else { throw UsageError("`\(peer.name)` is revoked: \(reason).") }
                Failure.note("\(peer.role) \(peer.name) is revoked and was skipped: \(reason).")
                continue
            }
            if let ledger, try LedgerFile(folder: entry.folder) != nil {
                _ = try files.issueLedger(to: peer.subject, by: ledger)
            }
            rows.append(
                try files.issue(
                    peer.subject, by: signer, seconds: lifetime.seconds ?? peer.lifetime, replaces: true))
        }
        if authority.json { return Output.line(try JSONText.of(rows)) }
        for line in IssuedRow.lines(rows) { Output.line(line) }
        Output.line("Copy each directory to its host again. Nodes reload the new files automatically.")
    }
}
