// The keys of a kubeconfig's cluster and user, after client-go's clientcmd/api/v1.
import GoCompat
import HTTPClient
import HTTPTypes

extension Kubeconfig {
    /// Bytes that stand in the config, or a file of them.
    enum Bytes: Hashable, Sendable {
        case base64(String)
        case file(String)

        func contents(of subject: String, _ read: (String) throws -> [UInt8]) throws -> [UInt8] {
            switch self {
            case .file(let path): return try read(path)
            case .base64(let text):
                guard let bytes = Self.decoded(text) else { throw KubernetesError("\(subject) is not valid base64") }
                return bytes
            }
        }

        /// Skips characters outside the alphabet, and all that follows a padded group. Junk alone is refused.
        private static func decoded(_ text: String) -> [UInt8]? {
            let pad = UInt8(ascii: "=")
            let known = text.utf8.filter { $0 == pad || Base64.isDigit($0, of: .standard) }
            guard !known.isEmpty || text.allSatisfy(\.isWhitespace) else { return nil }
            let rest = known.drop { $0 != pad }
            let end = rest.startIndex % 4 == 0 ? known.endIndex : rest.drop { $0 == pad }.startIndex
            return Base64.decode(known[..<end], padding: .atLeast)
        }
    }

    struct Cluster: Hashable, Sendable {
        var server: String
        var authority: Bytes?
        var skipsVerification = false
        var serverName: String?
        var proxy: String?
        /// Only passed on to a credential command: weft never asks for compression.
        var disablesCompression = false
        var execConfig: AnyJSON?

        /// Private addresses repeat behind different proxies, and a gateway may route by SNI.
        var address: [String?] { [server, serverName, proxy] }
    }

    struct User: Hashable, Sendable {
        var certificate: Bytes?
        var key: Bytes?
        var token: String?
        var tokenFile: String?
        /// The value of Authorization for `username` and `password`.
        var basic: String?
        var exec: CredentialCommand?
        var oidc: OIDCProvider?
        var impersonation: [HTTPField] = []

        var hasLogin: Bool { certificate != nil || (token ?? tokenFile ?? basic) != nil || exec != nil || oidc != nil }
    }

    func cluster(_ name: String) throws -> Cluster? {
        guard let entry = clusters[name] else { return nil }
        let config = try entry["extensions"].items().first {
            try $0["name"].text() == "client.authentication.k8s.io/exec"
        }
        let cluster = try Cluster(
            server: entry["server"].requiredText(), authority: bytes(entry, "certificate-authority"),
            skipsVerification: entry["insecure-skip-tls-verify"].flag(), serverName: entry["tls-server-name"].text(),
            proxy: entry["proxy-url"].text(), disablesCompression: entry["disable-compression"].flag(),
            execConfig: config?["extension"].json())
        guard cluster.proxy.map(ProxySettings.isValid) ?? true else {
            throw try entry["proxy-url"].failure("must be \(InvalidProxy.form)")
        }
        let host = cluster.serverName ?? ""
        guard host.allSatisfy({ $0.isLetter || $0.isNumber || "-._:".contains($0) }),
            host.count(where: { $0 == ":" }) != 1
        else { throw try entry["tls-server-name"].failure("must be a host name, without a scheme or port") }
        return cluster
    }

    func user(_ name: String) throws -> User? {
        guard let entry = users[name] else { return nil }
        let login = try entry["username"].text()
        let password = try entry["password"].text()
        var user = try User(
            token: entry["token"].text(), tokenFile: entry["tokenFile"].text().map(resolved),
            basic: login.map { BasicHeader.value(user: $0, password: password ?? "") }, exec: command(entry["exec"]),
            oidc: provider(entry["auth-provider"]), impersonation: impersonation(entry))
        guard let certificate = try bytes(entry, "client-certificate") else { return user }
        user.key = try bytes(entry, "client-key")
        guard user.key != nil || user.hasLogin else {
            throw entry.failure("has a client certificate but no `client-key`")
        }
        user.certificate = certificate
        return user
    }

    private func impersonation(_ user: KubeconfigValue) throws -> [HTTPField] {
        var headers: [(name: String, value: String)] = try user["as-groups"].texts().map { ("Group", $0) }
        if let uid = try user["as-uid"].text() { headers.append(("Uid", uid)) }
        for (key, values) in try user["as-user-extra"].pairs().sorted(by: { $0.key < $1.key }) {
            headers += try values.texts().map { ("Extra-" + APIClient.strictlyEncoded(key), $0) }
        }
        if let name = try user["as"].text() {
            headers.append(("User", name))
        } else if !headers.isEmpty {
            throw user.failure("needs `as` for its `as-uid`, `as-groups` or `as-user-extra`")
        }
        return headers.compactMap { header in
            HTTPField.Name("Impersonate-" + header.name).map { HTTPField(name: $0, value: header.value) }
        }
    }

    private func command(_ exec: KubeconfigValue) throws -> CredentialCommand? {
        guard try !exec.pairs().isEmpty else { return nil }
        let name = try exec["command"].requiredText()
        let variables = try exec["env"].items().map { try ($0["name"].requiredText(), $0["value"].text() ?? "") }
        guard
            let mode = CredentialCommand.Mode(
                rawValue: try exec["interactiveMode"].text()?.lowercased() ?? "ifavailable")
        else { throw try exec["interactiveMode"].failure("must be Never, IfAvailable or Always") }
        return try CredentialCommand(
            // A bare name is looked for on the PATH.
            command: name.contains("/") ? resolved(name) : name, arguments: exec["args"].texts(),
            environment: Dictionary(variables) { $1 },
            version: exec["apiVersion"].text() ?? "client.authentication.k8s.io/v1", mode: mode,
            installHint: exec["installHint"].text(), wantsCluster: exec["provideClusterInfo"].flag())
    }

    private func provider(_ provider: KubeconfigValue) throws -> OIDCProvider? {
        guard !provider.isNull else { return nil }
        guard try provider["name"].text() == "oidc" else {
            throw provider.failure(
                "must be oidc, as in kubectl. Use `exec` with gke-gcloud-auth-plugin for gcp, or with kubelogin for azure"
            )
        }
        let config = try provider["config"]
        // client-go leaves this path relative to the working directory.
        let authority = try config["idp-certificate-authority"].text().map(Bytes.file)
        return try OIDCProvider(
            idToken: config["id-token"].text(), refreshToken: config["refresh-token"].text(),
            issuer: config["idp-issuer-url"].text(), clientID: config["client-id"].text() ?? "",
            clientSecret: config["client-secret"].text() ?? "",
            authority: config["idp-certificate-authority-data"].text().map(Bytes.base64) ?? authority, file: path)
    }

    /// Inline data goes before a file.
    private func bytes(_ entry: KubeconfigValue, _ key: String) throws -> Bytes? {
        try entry[key + "-data"].text().map(Bytes.base64) ?? entry[key].text().map { .file(resolved($0)) }
    }
}
