// A connection that could not be made, or was lost: not an answer.
import HTTPClient
import Images

struct LinkFailure: Error {
    let reason: String
    /// The other side doesn't speak TLS, or its certificate isn't trusted.
    var tls = TLSProblem.none

    enum TLSProblem { case none, notSpoken, notTrusted }

    private static let reasonCharactersMax = 240

    /// Sorts what the HTTP client throws; a cancelled task stays a cancellation, a source's error stays its own.
    static func from(_ error: any Error) throws -> LinkFailure {
        if let failure = error as? SourceFailure { throw failure.error }
        if error is CancellationError || Task.isCancelled { throw CancellationError() }
        if let failure = error as? LinkFailure { return failure }
        let reason = PrintableText.escaped("\(error)", charactersMax: reasonCharactersMax)
        switch error as? ClientFailure {
        case .notTLS, .handshakeFailed: return LinkFailure(reason: reason, tls: .notSpoken)
        case .untrusted: return LinkFailure(reason: reason, tls: .notTrusted)
        default: return LinkFailure(reason: reason)
        }
    }

    func error(_ asked: Asked) -> RegistryError {
        let advice: String? =
            switch tls {
            case .notSpoken: "If it uses plain HTTP on purpose, allow that with --insecure-registry."
            case .notTrusted:
                "Add its CA to the system's certificates, or allow it with --skip-tls-verify-registry."
            case .none: nil
            }
        var error = RegistryError(.unreachable, asked, reason: reason, advice: advice)
        error.isTLSFailure = tls != .none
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
