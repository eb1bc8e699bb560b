// The JSON with which a CI job exchanges its OIDC token for a certificate.

struct LoginRequest: Codable {
    let token: String
    /// PKCS#10 in hexadecimal. Only its key is used.
    let request: String
}

struct LoginResponse: Codable {
    /// PEM, followed by the CA's.
    let certificate: String
    let builder: LoginBuilder?
}

/// The server for buildx of the job's class.
package struct LoginBuilder: Codable, Sendable {
    /// `HOST:PORT`.
    package let address: String
    /// PEM.
    package let authority: String?
}
