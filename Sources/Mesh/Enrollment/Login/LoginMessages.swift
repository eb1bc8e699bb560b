// The JSON with which a CI job exchanges its OIDC token for a certificate.
import PKI

struct StandingQuery: Codable {
    /// DER in hexadecimal: the certificate that a node has presented to the job.
    let certificate: String
    let nonce: String
}

struct StandingResponse: Codable {
    let standing: NodeStanding
    /// The CA's, in hexadecimal.
    let signature: String
}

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
