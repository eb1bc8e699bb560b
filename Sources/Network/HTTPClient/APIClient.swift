// Bounded requests to a JSON API: a lock server, a Kubernetes cluster, a registry's own API.
package import HTTPTypes
package import TLS

/// A request that got no response.
package struct APIFailure: Error, CustomStringConvertible {
    package let description: String
    /// A retry would fail in the same way.
    package let isPermanent: Bool
    /// The server's certificate failed verification.
    package let isUntrusted: Bool

    init(_ description: String, isPermanent: Bool = false, isUntrusted: Bool = false) {
        self.description = description
        self.isPermanent = isPermanent
        self.isUntrusted = isUntrusted
    }
}

package struct APIResponse: Sendable {
    package let status: Int
    package let headers: HTTPFields
    package let body: [UInt8]

    /// As a reason, for messages.
    package var text: String { body.isEmpty ? "HTTP \(status)" : "HTTP \(status), \(APIClient.shown(body))" }
}

/// Follows no redirect, so that credentials reach only the address that they are sent to.
package final class APIClient: Sendable {
    package struct Limits: Sendable {
        let responseBytesMax: Int
        let connectTimeout: Duration
        /// For the head of a response.
        let responseTimeout: Duration
        /// Without any byte of the body.
        let idleTimeout: Duration

        package init(responseBytesMax: Int, connectTimeout: Duration, responseTimeout: Duration, idleTimeout: Duration)
        {
            self.responseBytesMax = responseBytesMax
            self.connectTimeout = connectTimeout
            self.responseTimeout = responseTimeout
            self.idleTimeout = idleTimeout
        }
    }

    private let pool: ConnectionPool
    private let proxies: ProxySettings
    private let limits: Limits
    private let serverName: String?

    private static let connectionsMax = 8
    /// Bytes of a server's text in a message.
    private static let shownMax = 200

    /// - Parameter serverName: what the server's certificate is checked for, if not its host.
    package init(tls: ClientTLS, serverName: String? = nil, proxies: ProxySettings, limits: Limits) {
        self.serverName = serverName
        self.proxies = proxies
        self.limits = limits
        pool = ConnectionPool(connectTimeout: limits.connectTimeout, connectionsPerHostMax: Self.connectionsMax) { _ in
            tls
        }
    }

    /// One attempt; any status is a response. Throws `APIFailure` and `CancellationError`.
    /// - Parameter timeout: instead of that of the limits, for the head of the response.
    package func send(
        _ method: HTTPRequest.Method, _ address: String, _ headers: HTTPFields = [:], body: [UInt8]? = nil,
        timeout: Duration? = nil
    ) async throws -> APIResponse {
        var request = ClientRequest(
            method, address, headTimeout: timeout ?? limits.responseTimeout, idleTimeout: limits.idleTimeout)
        request.headers = headers
        request.serverName = serverName
        do {
            request.proxy = try proxies.route(to: address)
        } catch { throw APIFailure("\(error.reason). \(InvalidProxy.advice.dropLast())", isPermanent: true) }
        if let body {
            request.headers[.contentType] = headers[.contentType] ?? "application/json"
            request.content = .bytes(body)
        }
        do {
            let response = try await pool.send(request)
            guard let bytes = try await response.body.collect(bytesMax: limits.responseBytesMax) else {
                throw APIFailure("its response has more than \(limits.responseBytesMax) bytes")
            }
            return APIResponse(status: response.status, headers: response.headers, body: bytes)
        } catch let failure as ClientFailure {
            try Task.checkCancellation()
            if case .noLibrary = failure { throw APIFailure("\(failure)", isPermanent: true) }
            let route = request.proxy == nil ? "" : " (\(proxies.hint))"
            let isPermanent = if case .proxyAuthentication = failure { true } else { false }
            let isUntrusted = if case .untrusted = failure { true } else { false }
            throw APIFailure(
                Self.shown(Array("\(failure)".utf8)) + route, isPermanent: isPermanent, isUntrusted: isUntrusted)
        }
    }

    package static func shown(_ text: [UInt8]) -> String {
        let visible = String(decoding: text.prefix(shownMax), as: UTF8.self).unicodeScalars.map {
            $0.value < 0x20 || (0x7F...0x9F).contains($0.value) ? " " : $0
        }
        return String(String.UnicodeScalarView(visible)) + (text.count > shownMax ? "…" : "")
    }
}

extension APIClient {
    /// Repeats `attempt` after lost connections, server errors and rate limits.
    /// The last response is returned whatever its status.
    package static func retrying(
        _ policy: RetryPolicy, attempt: () async throws -> APIResponse
    ) async throws -> APIResponse {
        var plan = RetryPlan(attemptsMax: policy.attemptsMax, waitMax: policy.waitMax)
        while true {
            let delay: Duration
            do {
                let response = try await attempt()
                guard let outcome = RetryPlan.Outcome(status: response.status, response.headers),
                    let next = plan.delay(after: outcome, jitter: policy.jitter())
                else { return response }
                delay = next
            } catch let failure as APIFailure where !failure.isPermanent {
                guard let next = plan.delay(after: .failed, jitter: policy.jitter()) else { throw failure }
                delay = next
            }
            try await policy.sleep(delay)
        }
    }

    /// `text` as one segment of a path or one value of a query.
    package static func encoded(_ text: String) -> String {
        WebAddress.encodedItem(text).replacing("/", with: "%2F")
    }

    /// Only RFC 3986's unreserved characters stay.
    package static func strictlyEncoded(_ text: String) -> String { encoded(text).replacing(":", with: "%3A") }
}
