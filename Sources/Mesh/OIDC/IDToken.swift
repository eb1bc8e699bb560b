// An OIDC token: a JWT (RFC 7519) in the compact form of JWS (RFC 7515, section 7.1).

import CommandSupport
import GoCompat
import PKI
import Settings

/// Parsing verifies nothing. Keys and URLs in the header (`jwk`, `jku`, `x5c`, `x5u`) are ignored.
package struct IDToken: Sendable {
    package static let bytesMax = 16 << 10
    /// Seconds by which the issuer's clock may differ.
    private static let skew: Int64 = 30

    package let claims: TokenClaims
    let keyID: String?
    private let algorithm: IssuerKey.Algorithm
    private let signed: [UInt8]
    private let signature: [UInt8]

    package init(_ text: String) throws(LoginRefusal) {
        guard text.utf8.count <= Self.bytesMax else {
            throw LoginRefusal("the token is longer than \(Self.bytesMax) bytes")
        }
        let parts = Array(text.utf8).split(separator: UInt8(ascii: "."), maxSplits: 2, omittingEmptySubsequences: false)
        let decoded = parts.compactMap(Self.base64URL)
        guard decoded.count == 3, let header = TokenClaims(json: decoded[0]), let claims = TokenClaims(json: decoded[1])
        else {
            throw LoginRefusal(
                "the token is not a JWT, or has over \(BoundedJSON.valuesMax) values or \(BoundedJSON.depthMax) levels")
        }
        guard let algorithm = header["alg"].flatMap(IssuerKey.Algorithm.init) else {
            let known = IssuerKey.Algorithm.allCases.map(\.rawValue).joined(separator: ", ")
            throw LoginRefusal("the token's \(header.described("alg")), and must be one of \(known)")
        }
        guard header.values("crit").isEmpty else { throw LoginRefusal("the token's `crit` names an unknown extension") }
        self.claims = claims
        self.algorithm = algorithm
        keyID = header["kid"]
        signed = Array(text.utf8.prefix(parts[1].endIndex))
        signature = decoded[2]
    }

    static func base64URL(_ text: ArraySlice<UInt8>) -> [UInt8]? {
        Base64.decode(text, padding: .optional, alphabet: .standardOrURL)
    }

    /// As `IssuerSettings.url` has it.
    var issuer: String? { claims["iss"].map(IssuerSettings.normalized) }

    /// A token with a second audience could be replayed by that service.
    package func requireAudience(_ audience: String) throws(LoginRefusal) {
        guard claims["aud"] != audience else { return }
        throw LoginRefusal(
            "the token's \(claims.described("aud")), and must be the fingerprint of the mesh's CA alone, \(audience)")
    }

    /// - Parameter now: Unix seconds.
    package func requireCurrent(now: Int64) throws(LoginRefusal) {
        guard let end = claims.time("exp") else {
            throw LoginRefusal("the token's \(claims.described("exp")), and must be a time")
        }
        guard now < end + Self.skew else { throw LoginRefusal("the token expired at \(Clock.text(end)), by its `exp`") }
        for name in ["nbf", "iat"] where !claims.values(name).isEmpty && claims.time(name) ?? .max > now + Self.skew {
            throw LoginRefusal("the token's \(claims.described(name)), and the node's time is \(now): check the clocks")
        }
    }

    package func requireSignature(by set: KeySet) throws(LoginRefusal) {
        let keys = set.keys(for: keyID)
        guard !keys.isEmpty else {
            throw LoginRefusal(
                "the token's `kid` is \(LoginRefusal.quoted(keyID ?? "")), and its issuer has no such key")
        }
        guard keys.contains(where: { $0.algorithm == algorithm && $0.isValid(signature, of: signed) }) else {
            throw LoginRefusal("the token's signature is invalid")
        }
    }
}
