// The client for a registry vendor's own API, and the check of its address.
import TLS

extension APIClient {
    /// Trusts the CAs that registries are trusted by. It always verifies, and shows no certificate of a mesh:
    /// --skip-tls-verify-registry is about the registry, and these requests carry an account's token.
    package convenience init(vendorOf configuration: RegistryConfiguration) {
        var strict = configuration
        (strict.skipsTLSVerification, strict.identity) = (false, nil)
        let timeouts = configuration.timeouts
        self.init(
            tls: strict.tls(adding: []), proxies: configuration.proxies,
            limits: Limits(
                responseBytesMax: 16 << 20, connectTimeout: timeouts.connect, responseTimeout: timeouts.document,
                idleTimeout: timeouts.idle))
    }
}

/// An address that credentials may be sent to: https, or http on loopback.
package struct APIAddress: Sendable, CustomStringConvertible {
    /// With the port, unless that is the scheme's.
    package let host: String
    /// Empty, or it begins with a slash; it ends with none.
    package let path: String
    package let description: String

    package init?(_ text: String) {
        guard let address = WebAddress(text), address.scheme == .https || address.isLoopback,
            address.target == address.path
        else { return nil }
        host = address.hostAndPort
        path = address.path.hasSuffix("/") ? String(address.path.dropLast()) : address.path
        description = "\(address.scheme.rawValue)://\(host)\(path)"
    }
}
