// Sets the limits of HTTP requests for locks, and converts their failures to `TransientLockError`.
import HTTPClient

extension APIClient.Limits {
    /// A ConfigMap has at most 1 MiB, and its JSON some more. A renewal has to be known before its lease ends.
    static let locks = Self(
        responseBytesMax: 4 << 20, connectTimeout: .seconds(5), responseTimeout: .seconds(5), idleTimeout: .seconds(15))
}

extension APIResponse {
    /// For an unexpected status. A 3xx or 4xx other than these says that the request was wrong.
    var trouble: TransientLockError {
        TransientLockError(text, isLasting: (300..<500).contains(status) && ![408, 425, 429].contains(status))
    }
}

extension TransientLockError {
    /// Throws `TransientLockError` in place of `APIFailure`.
    static func catching(_ request: () async throws -> APIResponse) async throws -> APIResponse {
        do {
            return try await request()
        } catch let failure as APIFailure {
            throw TransientLockError(failure.description, isLasting: failure.isPermanent)
        }
    }
}
