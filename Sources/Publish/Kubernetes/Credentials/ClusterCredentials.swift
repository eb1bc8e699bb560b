// The tokens and client certificates for clusters, cached until they expire or are rejected.
import FoundationEssentials
import Synchronization
import TLS
import Tasks

struct ClientCertificate: Equatable, Sendable {
    let identity: ClientTLS.Identity
    private let pem: [UInt8]

    init(_ pem: [UInt8], key: [UInt8]) throws {
        self.pem = pem
        do {
            identity = try ClientTLS.Identity(chain: ParsedCertificate.all(inPEM: pem), key: ParsedKey(pem: key))
        } catch { throw KubernetesError("its client certificate cannot be used: \(error)") }
    }

    static func == (left: Self, right: Self) -> Bool { left.pem == right.pem }
}

struct ClusterCredential: Equatable, Sendable, CustomReflectable {
    var authorization: String?
    var certificate: ClientCertificate?
    var expiry: Date?
    /// Of OIDC: the latest, as an issuer may accept each only once.
    var refreshToken: String?

    /// A request has to arrive before the expiry.
    private static let marginSeconds = 10.0

    var isExpired: Bool { expiry.map { $0.timeIntervalSinceNow < Self.marginSeconds } ?? false }
    var customMirror: Mirror { Mirror(self, children: []) }
}

/// Contexts with the same source share its credential, so nobody is asked to log in twice.
final class ClusterCredentials: Sendable {
    enum Source: Hashable, Sendable, CustomReflectable {
        /// The value of Authorization.
        case fixed(String?)
        /// Read for each request: Kubernetes rotates the token in it.
        case file(String, fallback: String?)
        case command(CredentialCommand, cluster: AnyJSON?)
        case oidc(OIDCProvider)

        var customMirror: Mirror { Mirror(self, children: []) }
    }

    private let cache = Mutex<[Source: ClusterCredential]>([:])
    /// One renewal at a time: they may share a terminal, a port for a browser's callback, or a file.
    private let renewals = SingleFlight<Int>()

    func credential(
        of source: Source, replacing rejected: ClusterCredential?, host: KubernetesAccess.Host
    ) async throws -> ClusterCredential {
        switch source {
        case .fixed(let authorization): return ClusterCredential(authorization: authorization)
        case .file(let path, let fallback):
            let bytes = fallback == nil ? try host.read(path) : (try? host.read(path)) ?? []
            let words = String(decoding: bytes, as: UTF8.self).split { $0.isWhitespace || $0 == "\u{FEFF}" }
            return ClusterCredential(authorization: (words.first.map(String.init) ?? fallback).map { "Bearer " + $0 })
        case .command(let command, let cluster):
            return try await cached(source, replacing: rejected) { _ in try await command.credential(cluster: cluster) }
        case .oidc(let provider):
            // As in client-go, only its expiry renews an ID token.
            return try await cached(source, replacing: nil) { try await provider.credential(after: $0, host: host) }
        }
    }

    private func cached(
        _ source: Source, replacing rejected: ClusterCredential?,
        renew: (_ last: ClusterCredential?) async throws -> ClusterCredential
    ) async throws -> ClusterCredential {
        func last() -> ClusterCredential? { cache.withLock { $0[source] } }
        func valid() -> ClusterCredential? { last().flatMap { $0.isExpired || $0 == rejected ? nil : $0 } }
        if let credential = valid() { return credential }
        return try await renewals.run(0) {
            if let credential = valid() { return credential }
            let credential = try await renew(last())
            cache.withLock { $0[source] = credential }
            return credential
        }
    }
}
