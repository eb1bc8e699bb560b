// How a registry proves who it is, and this client where it is asked: also with certificates of a mesh.
import HTTPClient
import Synchronization
import TLS

/// A certificate of a mesh, with which nodes' registries let its bearer in.
package final class RegistryIdentity: Sendable {
    private let client: ClientTLS.Identity
    private let authorities: [ParsedCertificate]
    /// As `WebAddress.host` has them; nil for every host.
    private let hosts: Set<String>?
    /// `host:port` of the registries on `hosts` for which the user has no other credentials.
    private let presentedTo = Mutex<Set<String>>([])

    /// All PEM. `authorities` are trusted beside those of the system.
    ///
    /// - Parameter hosts: the only ones that the authorities vouch for and that see the certificate; nil for all.
    package init(certificates: [UInt8], key: [UInt8], authorities: [UInt8], hosts: [String]? = nil) throws {
        client = try ClientTLS.Identity(chain: ParsedCertificate.all(inPEM: certificates), key: ParsedKey(pem: key))
        self.authorities = try ParsedCertificate.all(inPEM: authorities)
        self.hosts = hosts.map { Set($0.map { $0.contains(":") ? "[\($0.lowercased())]" : $0.lowercased() }) }
    }

    /// Whether the address is on one of the hosts that were named.
    func names(_ address: WebAddress?) -> Bool { address.flatMap { hosts?.contains($0.host) } ?? false }

    /// Called before the first connection to a registry. A node that sees a certificate asks for no password, so a login
    /// goes first: it may have other rights.
    func prepare(for endpoint: Endpoint, credentials: any CredentialSource) async {
        guard names(endpoint.address) else { return }
        // Credentials that can't be read are reported when the registry asks for them.
        let hasLogin = (try? await credentials.credential(for: endpoint.name, repository: nil) != nil) ?? true
        guard !hasLogin else { return }
        presentedTo.withLock { _ = $0.insert(endpoint.address.hostAndPort) }
    }

    fileprivate func authorities(at address: WebAddress?) -> [ParsedCertificate] {
        hosts == nil || names(address) ? authorities : []
    }

    fileprivate func client(at address: WebAddress?) -> ClientTLS.Identity? {
        hosts == nil || presentedTo.withLock { $0.contains(address?.hostAndPort ?? "") } ? client : nil
    }
}

extension RegistryConfiguration {
    /// - Parameter own: the client certificate of `certs.d`, which comes before that of the mesh.
    func tls(at address: WebAddress? = nil, adding authorities: [ParsedCertificate], as own: ClientTLS.Identity? = nil)
        -> ClientTLS
    {
        certificates.tls(
            verifies: !skipsTLSVerification, identity: own ?? identity?.client(at: address),
            adding: (identity?.authorities(at: address) ?? []) + authorities, logger: logger)
    }
}
