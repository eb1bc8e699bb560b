// The `oidc` auth-provider of a kubeconfig: its ID token, and the refresh of an expired one.
import FoundationEssentials
import GoCompat
import HTTPClient
import HTTPTypes

struct OIDCProvider: Hashable, Sendable {
    let idToken: String?
    let refreshToken: String?
    let issuer: String?
    let clientID: String
    let clientSecret: String
    let authority: Kubeconfig.Bytes?
    /// The kubeconfig that has the tokens; nil for inline data.
    let file: String?

    private static let limits = APIClient.Limits(
        responseBytesMax: 1 << 20, connectTimeout: .seconds(10), responseTimeout: .seconds(30),
        idleTimeout: .seconds(30))

    func credential(after last: ClusterCredential?, host: KubernetesAccess.Host) async throws -> ClusterCredential {
        if let written = idToken.map({ Self.credential($0, refreshToken) }), !written.isExpired { return written }
        do {
            guard let old = last?.refreshToken ?? refreshToken, let issuer else {
                throw KubernetesError("`refresh-token` or `idp-issuer-url` is missing")
            }
            // An issuer may revoke a refresh token at its use. Losing the new one would log the user out.
            if let file,
                try !FileManager.default.isWritableFile(atPath: file) || Self.place(old, host.read(file)) == nil
            {
                throw KubernetesError("a new `refresh-token` could not be saved in \(file)")
            }
            let response = try await refresh(old, at: issuer, host: host)
            let new = response["refresh_token"]?.string.flatMap { $0.isEmpty ? nil : $0 } ?? old
            if let file, new != old { try Self.save(new, for: old, in: file, host: host) }
            guard let token = response["id_token"]?.string else { throw KubernetesError("the issuer returned none") }
            return Self.credential(token, new)
        } catch let error where !(error is CancellationError) {
            throw KubernetesError(
                "the OIDC `id-token` is expired or missing, and cannot be refreshed: \(error). Log in to the cluster again"
            )
        }
    }

    /// OpenID Connect Discovery §4, and RFC 6749 §6.
    private func refresh(_ token: String, at issuer: String, host: KubernetesAccess.Host) async throws -> AnyJSON {
        let tls = host.tls(try host.bundle(authority, key: "idp-certificate-authority").authorities)
        let client = APIClient(tls: tls, proxies: ProxySettings(host.environment), limits: Self.limits)
        let discovery = try await client.send(
            .get, issuer + (issuer.hasSuffix("/") ? "" : "/") + ".well-known/openid-configuration")
        guard let endpoint = try Self.json(discovery)["token_endpoint"]?.string,
            APIAddress(String(endpoint.prefix { $0 != "?" })) != nil
        else { throw KubernetesError("the issuer names no https token endpoint") }
        let id = APIClient.strictlyEncoded(clientID)
        let secret = APIClient.strictlyEncoded(clientSecret)
        var form = "grant_type=refresh_token&refresh_token=" + APIClient.strictlyEncoded(token)
        var headers: HTTPFields = [.contentType: "application/x-www-form-urlencoded", .accept: "application/json"]
        // Issuers differ in where they take the client's login: in the header, or else in the form.
        headers[.authorization] = BasicHeader.value(user: id, password: secret)
        let response = try await client.send(.post, endpoint, headers, body: Array(form.utf8))
        guard response.status != 200 else { return try Self.json(response) }
        headers[.authorization] = nil
        form += "&client_id=" + id + (secret.isEmpty ? "" : "&client_secret=" + secret)
        return try Self.json(await client.send(.post, endpoint, headers, body: Array(form.utf8)))
    }

    /// An error shows only the code: a description may quote the token.
    private static func json(_ response: APIResponse) throws -> AnyJSON {
        let json = (try? JSONDecoder().decode(AnyJSON.self, from: Data(response.body))) ?? .null
        guard response.status != 200 else { return json }
        let code = json["error"]?.string.map { ", " + APIClient.shown(Array($0.utf8)) } ?? ""
        throw KubernetesError("the issuer responded with HTTP \(response.status)\(code)")
    }

    /// A token without a readable `exp` is left to the cluster to judge.
    private static func credential(_ idToken: String, _ refreshToken: String?) -> ClusterCredential {
        struct Claims: Decodable { let exp: Double }
        let payload = String(idToken.split(separator: ".").dropFirst().first ?? "")
        let bytes = Base64.decode(payload.utf8, padding: .optional, alphabet: .standardOrURL)
        let claims = bytes.flatMap { try? JSONDecoder().decode(Claims.self, from: Data($0)) }
        return ClusterCredential(
            authorization: "Bearer " + idToken, expiry: claims.map { Date(timeIntervalSince1970: $0.exp) },
            refreshToken: refreshToken)
    }

    /// Where the token is written, with its quotes. Nil unless that is one place.
    private static func place(_ token: String, _ bytes: [UInt8]) -> Range<Int>? {
        let places = bytes.ranges(of: Array(token.utf8))
        guard places.count == 1, let place = places.first else { return nil }
        let isQuoted =
            place.lowerBound > 0 && place.upperBound < bytes.count && "\"'".utf8.contains(bytes[place.upperBound])
        if isQuoted { return place.lowerBound - 1..<place.upperBound + 1 }
        // In a block scalar, quotes would become a part of the token.
        return bytes[..<place.lowerBound].last { $0 > 0x20 } == UInt8(ascii: ":") ? place : nil
    }

    /// In place, as client-go writes it: the file keeps its owner, mode and links. A JSON string is valid YAML.
    private static func save(_ new: String, for old: String, in file: String, host: KubernetesAccess.Host) throws {
        var bytes = try host.read(file)
        guard let place = place(old, bytes) else { throw KubernetesError("\(file) has changed meanwhile") }
        let encoder = JSONEncoder()
        encoder.outputFormatting = .withoutEscapingSlashes
        bytes.replaceSubrange(place, with: try encoder.encode(new))
        try Data(bytes).write(to: URL(filePath: file))
    }
}
