// How a registry proves who it is, and this client where it is asked: also with certificates of a mesh.
import TLS

/// A certificate of a mesh, with which nodes' registries let its bearer in.
package struct RegistryIdentity: Sendable {
    let client: ClientTLS.Identity
    let authorities: [ParsedCertificate]

    /// All PEM. `authorities` are trusted beside those of the system.
    package init(certificates: [UInt8], key: [UInt8], authorities: [UInt8]) throws {
        client = try ClientTLS.Identity(chain: ParsedCertificate.all(inPEM: certificates), key: ParsedKey(pem: key))
        self.authorities = try ParsedCertificate.all(inPEM: authorities)
    }
}

extension RegistryConfiguration {
    func tls(adding authorities: [ParsedCertificate]) -> ClientTLS {
        ClientTLS(
            verifies: !skipsTLSVerification, system: certificates.file == nil ? ClientTLS.SystemCAs() : nil,
            identity: identity?.client
        ) {
            let named = certificates.ofFile(logger) + certificates.ofFolders()
            return named + (identity?.authorities ?? []) + authorities
        }
    }
}
