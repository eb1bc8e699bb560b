// Fetches an issuer's keys over HTTPS (OpenID Connect Discovery, section 4).

import CommandSupport
import HTTPClient
import HTTPTypes
import Kubernetes
import PKI
import Settings
import SystemPackage
import TLS

/// Its addresses come from the config and from the issuer, never from a caller's token.
struct IssuerEndpoint: Hashable, Sendable {
    static let timeout = Duration.seconds(8)
    private static let limits = APIClient.Limits(
        responseBytesMax: 1 << 20, connectTimeout: timeout, responseTimeout: timeout, idleTimeout: timeout)

    let url: String
    private let keysURL: String?
    private let authority: String?
    private let tokenFile: String?
    private let environment: [String: String]

    init(_ settings: IssuerSettings, environment: [String: String]) throws {
        self.environment = environment
        if let url = settings.url {
            self.url = url
            keysURL = settings.keysURL
            authority = settings.authority
            tokenFile = settings.tokenFile
            return
        }
        guard let pod = PodAccount(environment),
            let issuer = try? IDToken(TokenSource.read(file: settings.tokenFile ?? pod.tokenFile)).issuer
        else {
            throw UsageError(
                "a Kubernetes issuer in `login` needs `url`: this is not a pod with a service account token")
        }
        // The API server has the keys also where the issuer's URL is outside the cluster.
        url = issuer
        keysURL = settings.keysURL ?? pod.server + "/openid/v1/jwks"
        let own = settings.keysURL == nil ? pod : nil
        authority = settings.authority ?? own?.authorityFile
        tokenFile = settings.tokenFile ?? own?.tokenFile
    }

    /// Reads the CA and the token anew, since both may be replaced.
    func fetchKeys() async throws -> KeySet {
        let authorities = try authority.map {
            ParsedCertificate.valid(inBundle: try CertificateFiles.readBytes(FilePath($0)))
        }
        let tls = authorities.map { all in ClientTLS(verifies: true, system: nil, identity: nil) { all } }
        let client = APIClient(
            tls: tls ?? CertificatePlaces(environment).tls(), proxies: ProxySettings(environment), limits: Self.limits)
        let address = if let keysURL { keysURL } else { try await discover(client) }
        guard let keys = KeySet(json: try await get(address, client)) else {
            throw UsageError("\(LoginRefusal.quoted(address)) is not a JWK Set of at most \(KeySet.keysMax) keys")
        }
        return keys
    }

    private func discover(_ client: APIClient) async throws -> String {
        let document = BoundedJSON.parse(try await get(url + "/.well-known/openid-configuration", client))
        guard document?["issuer"]?.string.map(IssuerSettings.normalized) == url,
            let address = document?["jwks_uri"]?.string
        else { throw UsageError("its discovery document has another `issuer`, or no `jwks_uri`: check `url`") }
        return address
    }

    private func get(_ text: String, _ client: APIClient) async throws -> [UInt8] {
        guard let address = WebAddress(text), address.scheme == .https else {
            throw UsageError("\(LoginRefusal.quoted(text)) is not an HTTPS URL: set `keysURL`")
        }
        var headers = HTTPFields()
        if let tokenFile, WebAddress(keysURL ?? url)?.isSameOrigin(as: address) == true {
            headers[.authorization] = "Bearer " + (try TokenSource.read(file: tokenFile))
        }
        let response: APIResponse
        do {
            response = try await client.send(.get, address.text, headers)
        } catch let failure as APIFailure where failure.isUntrusted {
            throw UsageError("\(failure): if it has a private CA, name that CA's file in the issuer's `authority`")
        }
        guard response.status == 200 else {
            let advice = [401, 403].contains(response.status) ? ": check `tokenFile` and `keysURL`" : ""
            throw UsageError("\(address) answers with HTTP \(response.status)\(advice)")
        }
        return response.body
    }
}
