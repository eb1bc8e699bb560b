// Where a cluster's API is, and as who it is asked: from a kubeconfig, or from the pod that weft runs in.
import FoundationEssentials
package import TLS

package struct KubernetesAccess: Sendable {
    package let server: String
    package let tls: ClientTLS
    package let token: KubernetesToken

    static let serviceAccount = "/var/run/secrets/kubernetes.io/serviceaccount/"

    typealias Reading = @Sendable (String) throws -> [UInt8]

    init(_ config: Kubeconfig, context: String?, read: @escaping Reading) throws {
        let (cluster, user) = try config.choice(context)
        try self.init(cluster, user, read: read)
    }

    init(_ cluster: Kubeconfig.Cluster, _ user: Kubeconfig.User, read: @escaping Reading) throws {
        if let key = (cluster.unknown + user.unknown).first {
            throw KubernetesError("its `\(key)` is not supported by this version; use a token or a client certificate")
        }
        let parts = Parts(read: read)
        var identity: ClientTLS.Identity?
        if let certificate = user.certificate, let key = user.key {
            identity = try ClientTLS.Identity(chain: parts.certificates(certificate), key: parts.key(key))
        }
        let tls = try parts.tls(cluster.authority, verifies: !cluster.skipsVerification, identity: identity)
        try self.init(server: cluster.server, tls: tls, token: KubernetesToken(Self.token(of: user), read: read))
    }

    private static func token(of user: Kubeconfig.User) -> KubernetesToken.Source {
        if let file = user.tokenFile { return .file(file) }
        if let token = user.token { return .text(token) }
        if let exec = user.exec { return .command(exec) }
        return .nothing
    }

    /// What Kubernetes gives every pod; nil outside of one.
    init?(podWith environment: [String: String], read: @escaping Reading) throws {
        guard let host = environment["KUBERNETES_SERVICE_HOST"], let port = environment["KUBERNETES_SERVICE_PORT"],
            !host.isEmpty
        else { return nil }
        try self.init(
            server: "https://\(host.contains(":") ? "[\(host)]" : host):\(port)",
            tls: Parts(read: read).tls(.file(Self.serviceAccount + "ca.crt")),
            token: KubernetesToken(.file(Self.serviceAccount + "token"), read: read))
    }

    private init(server: String, tls: ClientTLS, token: KubernetesToken) throws(KubernetesError) {
        guard server.hasPrefix("https://") || server.hasPrefix("http://") else {
            throw KubernetesError("the server \"\(server)\" of its cluster is not an http or https URL")
        }
        self.server = server.hasSuffix("/") ? String(server.dropLast()) : server
        self.tls = tls
        self.token = token
    }
}

private struct Parts {
    let read: KubernetesAccess.Reading

    /// - Parameter authority: nil: the system's are trusted.
    func tls(
        _ authority: Kubeconfig.Bytes?, verifies: Bool = true, identity: ClientTLS.Identity? = nil
    ) throws -> ClientTLS {
        guard let authority else { return ClientTLS(verifies: verifies, identity: identity) }
        let authorities = try certificates(authority)
        return ClientTLS(verifies: verifies, system: nil, identity: identity) { authorities }
    }

    func certificates(_ bytes: Kubeconfig.Bytes) throws -> [ParsedCertificate] {
        let pem = try contents(bytes)
        do { return try ParsedCertificate.all(inPEM: pem) } catch {
            throw KubernetesError("\(name(bytes)) is not a valid certificate")
        }
    }

    func key(_ bytes: Kubeconfig.Bytes) throws -> ParsedKey {
        let pem = try contents(bytes)
        do { return try ParsedKey(pem: pem) } catch {
            throw KubernetesError("\(name(bytes)) is not a valid key")
        }
    }

    private func contents(_ bytes: Kubeconfig.Bytes) throws -> [UInt8] {
        switch bytes {
        case .file(let path): return try read(path)
        case .base64(let text):
            guard let data = Data(base64Encoded: text, options: .ignoreUnknownCharacters) else {
                throw KubernetesError("its inline data is not valid base64")
            }
            return Array(data)
        }
    }

    private func name(_ bytes: Kubeconfig.Bytes) -> String {
        if case .file(let path) = bytes { return "its file \(path)" }
        return "its inline data"
    }
}
