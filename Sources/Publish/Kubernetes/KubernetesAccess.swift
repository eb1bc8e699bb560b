// Where a cluster's API is and how to log in to it, with the files of its kubeconfig entries read.
import HTTPClient
import HTTPTypes
import TLS

package struct KubernetesAccess: Sendable {
    /// What the contexts of one run share.
    struct Host: Sendable {
        let environment: [String: String]
        let read: @Sendable (String) throws -> [UInt8]
        let credentials = ClusterCredentials()

        /// As in client-go, `authorities` replace the host's CAs unless they are empty.
        func tls(_ authorities: [ParsedCertificate], verifies: Bool = true, identity: ClientTLS.Identity? = nil)
            -> ClientTLS
        {
            authorities.isEmpty
                ? CertificatePlaces(environment).tls(verifies: verifies, identity: identity)
                : ClientTLS(verifies: verifies, system: nil, identity: identity) { authorities }
        }

        func bundle(_ bytes: Kubeconfig.Bytes?, key: String) throws -> (pem: [UInt8], authorities: [ParsedCertificate])
        {
            guard let pem = try bytes?.contents(of: "its `\(key)-data`", read) else { return ([], []) }
            let authorities = ParsedCertificate.valid(inBundle: pem)
            guard !authorities.isEmpty else { throw KubernetesError("its `\(key)` has no valid PEM certificate") }
            return (pem, authorities)
        }
    }

    package let server: String
    let impersonation: [HTTPField]
    private let cluster: Kubeconfig.Cluster
    private let authorities: [ParsedCertificate]
    private let certificate: ClientCertificate?
    private let source: ClusterCredentials.Source
    private let host: Host

    static let serviceAccount = "/var/run/secrets/kubernetes.io/serviceaccount/"

    init(_ cluster: Kubeconfig.Cluster, _ user: Kubeconfig.User, host: Host) throws {
        let bundle = try host.bundle(cluster.authority, key: "certificate-authority")
        self.cluster = cluster
        self.host = host
        authorities = bundle.authorities
        impersonation = user.impersonation
        // client-go reaches a server without a scheme by http, and sends it no login.
        let hasScheme = cluster.server.contains("://")
        server = try Self.url(hasScheme ? cluster.server : "http://" + cluster.server)
        source = hasScheme ? Self.source(user, cluster, authority: bundle.pem) : .fixed(nil)
        if let chain = user.certificate, let key = user.key {
            certificate = try ClientCertificate(
                chain.contents(of: "its `client-certificate-data`", host.read),
                key: key.contents(of: "its `client-key-data`", host.read))
        } else {
            certificate = nil
        }
    }

    /// - Parameter rejected: one that got a 401.
    func credential(replacing rejected: ClusterCredential? = nil) async throws -> ClusterCredential {
        try await host.credentials.credential(of: source, replacing: rejected, host: host)
    }

    func client(for credential: ClusterCredential, limits: APIClient.Limits) -> APIClient {
        let identity = (certificate ?? credential.certificate)?.identity
        return APIClient(
            tls: host.tls(authorities, verifies: !cluster.skipsVerification, identity: identity),
            serverName: cluster.serverName,
            proxies: ProxySettings(host.environment, url: cluster.proxy, authorities: authorities), limits: limits)
    }

    private static func source(
        _ user: Kubeconfig.User, _ cluster: Kubeconfig.Cluster, authority: [UInt8]
    ) -> ClusterCredentials.Source {
        if let file = user.tokenFile { return .file(file, fallback: user.token) }
        if let token = user.token { return .fixed("Bearer " + token) }
        if let basic = user.basic { return .fixed(basic) }
        if let exec = user.exec { return .command(exec, cluster: exec.info(cluster, authority: authority)) }
        return user.oidc.map { .oidc($0) } ?? .fixed(nil)
    }

    private static func url(_ text: String) throws -> String {
        guard let scheme = ["https://", "http://"].first(where: text.lowercased().hasPrefix) else {
            throw KubernetesError("the server \"\(text)\" of its cluster is not an http or https URL")
        }
        var rest = text.dropFirst(scheme.count).prefix { $0 != "?" && $0 != "#" }
        while rest.hasSuffix("/") { rest.removeLast() }
        return scheme + rest
    }
}
