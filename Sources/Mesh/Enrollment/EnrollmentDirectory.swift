// The CA directory of a mesh that hosts join with tokens: the tokens' hashes, and the certificates of those who joined.
import CommandSupport
import FoundationEssentials
package import Logging
package import MeshAccess
package import MeshAdmin
package import PKI
package import SystemPackage

/// `weft ca list` and `weft ca deny` work in it. It holds no key of a node or client that joined.
package struct EnrollmentDirectory: Sendable {
    package let files: AuthorityDirectory

    package init(_ path: FilePath) { files = AuthorityDirectory(path) }

    private var statePath: FilePath { files.path.appending("enrollment.json") }

    package func read() throws -> EnrollmentState {
        struct Header: Decodable { let version: Int }
        guard let text = try CertificateFiles.readIfPresent(statePath) else { return EnrollmentState() }
        let data = Data(text.utf8)
        if let found = try? JSONDecoder().decode(Header.self, from: data),
            found.version != EnrollmentState.currentVersion
        {
            throw UsageError("\(statePath) has version \(found.version), which this weft can't read: upgrade weft")
        }
        guard let state = try? JSONDecoder().decode(EnrollmentState.self, from: data) else {
            throw UsageError("\(statePath) is damaged: restore it, or delete it and create new join tokens")
        }
        return state
    }

    /// Under a lock that the node and the commands share. Nothing is written when `change` throws.
    package func update<Value>(_ change: (inout EnrollmentState) throws -> Value) throws -> Value {
        try CertificateFiles.withLock(files.path.appending("enrollment.lock")) {
            let old = try read()
            var state = old
            let value = try change(&state)
            guard state != old else { return value }
            let text = String(decoding: try JSONEncoder().encode(state), as: UTF8.self) + "\n"
            try CertificateFiles.write(text, to: statePath, isSecret: true, replaces: true)
            return value
        }
    }

    package func createToken(
        _ grant: JoinGrant, uses: Int, lifetime: Duration
    ) throws -> (token: JoinToken, record: TokenRecord) {
        let token = JoinToken(role: grant.role, fingerprint: try files.authority().certificate.fingerprint)
        let now = Clock.seconds
        return try update { state in
            try state.add(token, grant, uses: uses, seconds: lifetime.components.seconds, now: now)
            return (token, try state.check(token, now: now))
        }
    }

    /// Keeps the certificate, in place of an earlier one of that name.
    package func record(_ issued: IssuedCertificate) throws {
        let entry = files.entry(issued.peer.role, issued.peer.name)
        try CertificateFiles.makeFolder(entry.folder)
        try CertificateFiles.write(issued.pem, to: entry.files.certificate, isSecret: false, replaces: true)
        CertificateFiles.remove(entry.files.key)
    }

    /// False for a certificate of `weft ca issue`, whose key is here, and for one that a later join replaced.
    func isEnrolled(_ peer: CertifiedPeer) -> Bool {
        let own = files.entry(peer.role, peer.name).files
        return !CertificateFiles.exists(own.key) && (try? own.read())?.isOfLineage(peer.serial) == true
    }

    /// Has `renewal` renew the clients that joined, and keeps their entries current.
    package func follow(_ renewal: inout CertificateRenewal, _ logger: Logger) {
        renewal.isEnrolled = { isEnrolled($0) }
        renewal.granted = { issued in
            guard isEnrolled(issued.peer) else { return }
            do { try record(issued) } catch {
                logger.warning("cannot record a renewed certificate", metadata: ["reason": "\(error)"])
            }
        }
    }
}
