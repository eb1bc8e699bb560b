// Finds the OIDC token of the CI job that this process runs in.

import CommandSupport
import HTTPClient
import HTTPTypes
import Kubernetes
import PKI
import SystemPackage
import TLS

package struct TokenSource: Sendable {
    private static let podFile = "/var/run/secrets/weft/token"
    private static let githubURL = "ACTIONS_ID_TOKEN_REQUEST_URL"
    private static let limits = APIClient.Limits(
        responseBytesMax: 64 << 10, connectTimeout: .seconds(10), responseTimeout: .seconds(30),
        idleTimeout: .seconds(30))
    private static let retries = RetryPolicy(
        attemptsMax: 5, waitMax: .seconds(60), jitter: { .random(in: 0..<1) }, sleep: { try await Task.sleep(for: $0) })

    private let environment: [String: String]

    package init(_ environment: [String: String]) { self.environment = environment.filter { !$0.value.isEmpty } }

    /// A token for another audience is an error: it is a credential for another service, which no node should see.
    package func token(audience: String) async throws -> String {
        let (text, origin) = try await find(audience)
        do { try IDToken(text).requireAudience(audience) } catch {
            throw UsageError("cannot log in with \(origin): \(error)")
        }
        return text
    }

    static func read(file: String) throws -> String {
        bare(try CertificateFiles.read(FilePath(file)))
    }

    /// Without line ends and the byte order mark that editors add.
    private static func bare(_ text: String) -> String { text.filter { !$0.isWhitespace && $0 != "\u{FEFF}" } }

    private func find(_ audience: String) async throws -> (text: String, origin: String) {
        if let text = environment["WEFT_OIDC_TOKEN"] { return (Self.bare(text), "$WEFT_OIDC_TOKEN") }
        if let path = environment["WEFT_OIDC_TOKEN_FILE"] {
            // The error of reading would repeat the path.
            guard (try? IDToken(path)) == nil else {
                throw UsageError("$WEFT_OIDC_TOKEN_FILE has a token in place of a path: use $WEFT_OIDC_TOKEN")
            }
            return (try Self.read(file: path), path)
        }
        if let url = environment[Self.githubURL], let bearer = environment["ACTIONS_ID_TOKEN_REQUEST_TOKEN"] {
            return (try await askGitHub(url, bearer: bearer, audience: audience), "GitHub's token")
        }
        if CertificateFiles.exists(FilePath(Self.podFile)) { return (try Self.read(file: Self.podFile), Self.podFile) }
        throw UsageError(
            "cannot log in, since this job has no OIDC token: \(advice). `--mesh none` builds without the mesh")
    }

    private var advice: String {
        if environment["GITHUB_ACTIONS"] != nil {
            guard environment["GITHUB_EVENT_NAME"] == "pull_request" else {
                return "give it the permission `id-token: write`"
            }
            return
                "GitHub gives none to the pull request of a public fork. Any other job needs the permission `id-token: write`"
        }
        if environment["GITLAB_CI"] != nil { return "add `id_tokens: {WEFT_OIDC_TOKEN: {aud: $WEFT_MESH_CA}}` to it" }
        return PodAccount(environment) == nil
            ? "set $WEFT_OIDC_TOKEN or $WEFT_OIDC_TOKEN_FILE"
            : "project a service account token with the audience $WEFT_MESH_CA to \(Self.podFile)"
    }

    private func askGitHub(_ url: String, bearer: String, audience: String) async throws -> String {
        guard let address = WebAddress(url), address.scheme == .https || address.isLoopback else {
            throw UsageError("$\(Self.githubURL) is not an HTTPS URL")
        }
        let client = APIClient(
            tls: CertificatePlaces(environment).tls(), proxies: ProxySettings(environment), limits: Self.limits)
        let failure = "cannot get an OIDC token from \(address.hostAndPort)"
        do {
            let response = try await APIClient.retrying(Self.retries) {
                try await client.send(
                    .get, address.adding("audience", audience).text, [.authorization: "Bearer " + bearer])
            }
            // The body is not shown: it may have the token in another form.
            guard response.status == 200, let token = BoundedJSON.parse(response.body)?["value"]?.string else {
                throw UsageError("\(failure): it answers with HTTP \(response.status) and no token")
            }
            return token
        } catch let error as APIFailure { throw UsageError("\(failure): \(error)") }
    }
}
