// A join token as its holder has it: the role, the fingerprint of the mesh's CA, and a secret.
import CommandSupport
import Digests
package import PKI

package enum JoinRole: String, Codable, CaseIterable, Sendable {
    /// A node that may become a ledger voter.
    case voter
    case node
    case client

    package var certified: PeerRole { self == .client ? .client : .node }
}

/// `weft-ROLE-FINGERPRINT-SECRET`. The mesh keeps a hash of the whole text, so a changed role makes another token.
package struct JoinToken: Sendable {
    private static let secretBytes = 16
    private static let fingerprintDigits = 64

    package let role: JoinRole
    /// SHA-256 of the CA certificate.
    package let fingerprint: String
    private let secret: String

    init(role: JoinRole, fingerprint: String) {
        self.role = role
        self.fingerprint = fingerprint
        secret = Hexadecimal.text((0..<Self.secretBytes).map { _ in UInt8.random(in: .min ... .max) })
    }

    /// The error does not repeat the text, which may be most of a secret.
    package init(_ text: String) throws {
        let parts = text.split(separator: "-", maxSplits: 4, omittingEmptySubsequences: false).map(String.init)
        guard parts.count == 4, parts[0] == "weft", let role = JoinRole(rawValue: parts[1]),
            Hexadecimal.isText(parts[2], count: Self.fingerprintDigits),
            Hexadecimal.isText(parts[3], count: 2 * Self.secretBytes)
        else {
            throw UsageError(
                "the join token is malformed or truncated: copy the whole of weft-ROLE-…, as printed by "
                    + "`weft mesh init` or `weft mesh token create`")
        }
        self.role = role
        fingerprint = parts[2]
        secret = parts[3]
    }

    package var text: String { "weft-\(role.rawValue)-\(fingerprint)-\(secret)" }

    var hash: String { BlobDigest(of: Array(text.utf8)).hex }
}
