// What `weft ca` says of one certificate: a line for people, an object for scripts.
import CommandSupport
package import PKI
import SystemPackage

package struct IssuedRow: Encodable {
    package let name: String
    package let role: String
    package let classes: [String]
    /// As `CertificateSubject.isServer`.
    let server: Bool
    package let addresses: [String]
    let serial: String
    package let fingerprint: String
    package let notBefore: String
    package let notAfter: String
    let daysLeft: Int
    package let certificate: String?
    package let key: String?
    /// When a voter's certificate of the ledger ends; absent for who is none.
    let ledgerNotAfter: String?
    /// Why it is not good; absent when it is.
    package var problem: String?

    package init(_ peer: CertifiedPeer, _ entry: AuthorityDirectory.Entry?, problem: String? = nil) {
        name = peer.name
        role = peer.role.rawValue
        classes = peer.classes
        server = peer.subject.isServer
        addresses = peer.subject.addresses.map(\.description)
        serial = peer.serial
        fingerprint = peer.fingerprint
        notBefore = Clock.text(peer.notBefore)
        notAfter = Clock.text(peer.notAfter)
        daysLeft = max(0, Int((peer.notAfter - Clock.seconds) / MeshAuthority.day))
        certificate = entry?.files.certificate.string
        key = entry?.files.key.string
        let ledger = entry.flatMap { try? LedgerFile(folder: $0.folder) }
        ledgerNotAfter = ledger.map { Clock.text($0.notAfter) }
        self.problem = problem
    }

    /// `node a  10.0.0.1, a  until 2026-12-29T16:00:00Z`, in columns.
    package static func lines(_ rows: [IssuedRow]) -> [String] {
        let titles = rows.map { "\($0.role) \($0.name)" }
        let details = rows.map(\.detail)
        let columns = [titles, details].map { $0.map(\.count).max() ?? 0 }
        return zip(rows, zip(titles, details)).map { row, words in
            let title = words.0.padded(to: columns[0])
            let detail = words.1.padded(to: columns[1])
            let ledger = row.ledgerNotAfter.map { ", voter until \($0)" } ?? ""
            return "\(title)  \(detail)  until \(row.notAfter)\(ledger)" + (row.problem.map { "  \($0)" } ?? "")
        }
    }

    private var detail: String {
        let isNode = role == PeerRole.node.rawValue
        return (isNode ? addresses : classes.map { "class \($0)" } + (server ? ["server"] : [])).joined(separator: ", ")
    }

    /// A line per fact.
    package var facts: String {
        let rows = [
            ("name", "\(role) \(name)"), ("classes", classes.joined(separator: ", ")),
            ("server", server ? "may use the cache of every job and client of its classes" : ""),
            ("addresses", addresses.joined(separator: ", ")), ("valid from", notBefore),
            ("valid until", "\(notAfter), \(daysLeft) days left"), ("serial", serial), ("sha256", fingerprint),
            ("problem", problem ?? "none"),
        ]
        return rows.filter { !$0.1.isEmpty }.map { "\($0.0.padded(to: 12)) \($0.1)\n" }.joined()
    }
}

extension String {
    package func padded(to columns: Int) -> String { self + String(repeating: " ", count: max(0, columns - count)) }
}
