// A connection that could not be made or was lost, with the part of the path that failed and what to do about it.
import HTTPClient
import Images

struct LinkFailure: Error {
    enum TLSProblem { case none, notSpoken, notTrusted }

    private static let reasonCharactersMax = 240

    private(set) var reason: String
    /// The other side doesn't speak TLS, or one side does not accept the other's certificate.
    private(set) var tls = TLSProblem.none
    private var step = RegistryFinding.Step.connection
    private var advice: String?

    init(reason: String) { self.reason = reason }

    /// - Parameters:
    ///   - address: may be on another host than `asked`, after a redirect.
    ///   - proxy: nil without one.
    init(
        _ failure: ClientFailure, at address: WebAddress, for asked: Asked, proxy: String?,
        certificates: OriginTLS.Known
    ) {
        reason = PrintableText.escaped("\(failure)", charactersMax: Self.reasonCharactersMax)
        let folder = CertificateDirectories.usualFolder(of: address)
        switch failure {
        case .notTLS, .handshakeFailed:
            tls = .notSpoken
            step = .tls
            advice = "If it uses plain HTTP on purpose, allow that with --insecure-registry."
            if failure != .notTLS {
                advice? += " If it demands a client certificate: " + Self.clientAdvice(certificates, folder)
            }
        case .untrusted(let cause):
            tls = .notTrusted
            step = .tls
            advice = Self.trustAdvice(cause, folder) + ", or allow it with --skip-tls-verify-registry."
        case .clientCertificate:
            tls = .notTrusted
            step = .certificate
            advice = Self.clientAdvice(certificates, folder)
        case .unknownHost, .refused, .notConnected, .proxyTimeout, .proxyAuthentication, .proxyRefused,
            .proxyHandshakeFailed:
            if failure == .unknownHost { step = .name }
            guard let proxy else { break }
            step = .proxy
            reason += " (proxy: \(proxy))"
        default: break
        }
        guard tls != .none else { return }
        for problem in certificates.contents.problems { advice? += " " + problem }
        let isAsked = Endpoint(name: asked.host, scheme: address.scheme)?.address.hostAndPort == address.hostAndPort
        if !isAsked { reason = "\(address.hostAndPort): \(reason)" }
    }

    private static func trustAdvice(_ cause: String, _ folder: String) -> String {
        if cause.contains("expired") || cause.contains("not yet valid") {
            return "Check this host's clock, renew the server's certificate"
        }
        if cause.contains("subject name") { return "Use a name that its certificate has" }
        return "Put its CA into \(folder)/ca.crt (a user's own certs.d is in ~/.config/docker)"
    }

    private static func clientAdvice(_ certificates: OriginTLS.Known, _ folder: String) -> String {
        guard let path = certificates.contents.identityPath else {
            return "Put one into \(folder)/client.cert, and its key into client.key."
        }
        return certificates.mayIdentify
            ? "It did not accept \(path): renew or replace that."
            : "Name it as a mirror on this host, or for a server with --allow-client-certificate: otherwise the builds of "
                + "others do not get \(path)."
    }

    /// Sorts what the HTTP client throws; a cancelled task stays a cancellation, a source's error stays its own.
    static func from(_ error: any Error) throws -> LinkFailure {
        if let failure = error as? SourceFailure { throw failure.error }
        if error is CancellationError || Task.isCancelled { throw CancellationError() }
        return error as? LinkFailure
            ?? LinkFailure(reason: PrintableText.escaped("\(error)", charactersMax: reasonCharactersMax))
    }

    func error(_ asked: Asked) -> RegistryError {
        var error = RegistryError(.unreachable, asked, reason: reason, advice: advice)
        error.failedStep = step
        return error
    }
}

extension ClientFailure {
    /// No retry and no other scheme would help.
    var isPermanent: Bool {
        switch self {
        case .noLibrary, .badURL, .shutDown: true
        default: false
        }
    }
}
