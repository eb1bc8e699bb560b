// What to copy where, and what to run next, after a mesh was made.
import CommandSupport
import MeshAdmin
import PKI
import SystemPackage

struct MeshAdvice {
    let mesh: MeshPlan
    let files: AuthorityDirectory
    let authority: AuthorityCertificate
    let rows: [IssuedRow]

    var text: String {
        get throws {
            let made = IssuedRow.lines(rows).map { "  \($0)\n" }.joined()
            return "CA `\(authority.name)` is in \(files.path), valid until \(Clock.text(authority.notAfter)).\n" + made
                + (try nodes) + ledger + clients + rest
        }
    }

    private var nodes: String {
        get throws {
            guard !mesh.nodes.isEmpty else { return "\nNext: weft ca issue node NAME=ADDRESS\n" }
            if mesh.isOneHost {
                let lines = mesh.nodes.map { "  weft node --config \(folder(.node, $0))/node.yaml\n" }
                return "\nStart the nodes, each in its own terminal:\n" + lines.joined()
            }
            let lines = try mesh.nodes.map { node in
                "  scp -r \(folder(.node, node))/. root@\(try node.home):/etc/weft/\n"
            }
            let builds = mesh.nodesBuild ? "`weft build` on these hosts uses the mesh, too.\n" : ""
            return "\nCopy each node's directory to its host (create /etc/weft first, mode 0700):\n" + lines.joined()
                + "and start it there:\n  weft node --config /etc/weft/node.yaml\n"
                + "or as a service, with cluster-config/weft-node.service:\n  systemctl enable --now weft-node\n"
                + builds
        }
    }

    private var ledger: String {
        guard !mesh.voters.isEmpty, let administrator = mesh.administrator else { return "" }
        return
            "\nOnce they are running, initialize the ledger (etcd voters: \(mesh.voters.map(\.name).joined(separator: ", "))):\n"
            + "  weft mesh ledger init --mesh \(folder(.client, administrator))/mesh.yaml\n"
    }

    private var clients: String {
        guard let builder = mesh.builder else { return "\nTo add a client: weft ca issue client NAME\n" }
        return "\nBuild with it:\n  weft build --mesh \(folder(.client, builder))/mesh.yaml\n"
            + "or copy the directory to ~/.weft on the build host, where `weft build` finds it.\n"
    }

    private var rest: String {
        """

        Keep \(files.path)/\(MeshAuthority.keyFileName) here, and keep it safe: it can issue node and client
        certificates and undo revocations. If it is stolen, replace the CA (`weft ca init --force`).
        \(renewal)

        """
    }

    private var renewal: String {
        guard let renewer = mesh.renewer else {
            return """
                Node certificates are valid for 30 days, client certificates for one. Run `weft ca renew --all`,
                or give one node the CA key to renew them (tls.authorityKey in its config, or `weft ca init --renewer`).
                """
        }
        let voters = "\nThe voters' ledger certificates expire after a year: renew them with `weft ca renew --all`."
        let clients = mesh.renewedClients.isEmpty ? "" : "; a client's is renewed when used within ten days of expiry"
        let administrator = mesh.administrator.map {
            "\nThe certificate of administrator \($0.name) expires after a day: run `weft ca renew \($0.name)`."
        }
        return "Node \(renewer) also has the CA key and renews the certificates\(clients)." + (administrator ?? "")
            + (mesh.voters.isEmpty ? "" : voters)
    }

    private func folder(_ role: PeerRole, _ operand: PeerOperand) -> String {
        files.entry(role, operand.name).folder.string
    }
}
