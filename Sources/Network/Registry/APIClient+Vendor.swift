// The client for a registry vendor's own API.
import HTTPClient
import TLS

extension APIClient {
    /// Trusts the CAs that registries are trusted by. It always verifies, and shows no certificate of a mesh:
    /// --skip-tls-verify-registry is about the registry, and these requests carry an account's token.
    package convenience init(vendorOf configuration: RegistryConfiguration) {
        var strict = configuration
        strict.skipsTLSVerification = false
        strict.identity = nil
        let timeouts = configuration.timeouts
        self.init(
            tls: strict.tls(adding: []), proxies: configuration.proxies,
            limits: Limits(
                responseBytesMax: 16 << 20, connectTimeout: timeouts.connect, responseTimeout: timeouts.document,
                idleTimeout: timeouts.idle))
    }
}
