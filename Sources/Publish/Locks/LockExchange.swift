// Requests to whoever keeps leases: bounded, asked once.
import HTTPClient
import HTTPTypes
import Registry
import TLS

final class LockExchange: Sendable {
    private let pool: ConnectionPool
    private let proxies: ProxySettings

    /// Bytes of one answer; a ConfigMap has at most 1 MiB, and its JSON some more.
    private static let answerBytesMax = 4 << 20
    private static let connectTime = Duration.seconds(5)
    /// Without any byte: the deadline of a request ends with the head of its answer. Longer than any answer is waited for.
    private static let silenceTime = Duration.seconds(15)
    private static let connectionsMax = 8
    /// Bytes of a stranger's text in a message.
    private static let shownMax = 200

    /// `environment` may name proxies.
    init(tls: ClientTLS = ClientTLS(), environment: [String: String] = [:]) {
        proxies = ProxySettings(environment)
        pool = ConnectionPool(connectTimeout: Self.connectTime, connectionsPerHostMax: Self.connectionsMax) { _ in tls }
    }

    struct Answer: Sendable {
        let status: Int
        let body: [UInt8]

        /// As a reason, for messages.
        var text: String { body.isEmpty ? "HTTP \(status)" : "HTTP \(status), \(LockExchange.shown(body))" }

        /// An answer that nobody expected. Others than these say that the request was wrong.
        var trouble: LockTrouble {
            LockTrouble(text, isLasting: (300..<500).contains(status) && ![408, 425, 429].contains(status))
        }
    }

    /// Any status is an answer. Throws `LockTrouble` and `CancellationError`.
    func ask(
        _ method: HTTPRequest.Method, _ address: String, _ headers: HTTPFields = [:], body: [UInt8]?,
        within limit: Duration
    ) async throws -> Answer {
        var request = ClientRequest(method, address, headTimeout: limit, idleTimeout: Self.silenceTime)
        request.headers = headers
        do {
            request.proxy = try proxies.route(to: address)
        } catch { throw LockTrouble("\(error.reason). \(InvalidProxy.advice.dropLast())", isLasting: true) }
        if let body {
            request.headers[.contentType] = "application/json"
            request.content = .bytes(body)
        }
        do {
            let response = try await pool.send(request)
            guard let bytes = try await response.body.collect(bytesMax: Self.answerBytesMax) else {
                throw LockTrouble("its response has more than \(Self.answerBytesMax) bytes")
            }
            return Answer(status: response.status, body: bytes)
        } catch let failure as ClientFailure {
            try Task.checkCancellation()
            if case .noLibrary = failure { throw LockTrouble("\(failure)", isLasting: true) }
            let route = request.proxy == nil ? "" : " (through a proxy; NO_PROXY lists hosts that bypass it)"
            let isLasting = if case .proxyAuthentication = failure { true } else { false }
            throw LockTrouble(Self.shown(Array("\(failure)".utf8)) + route, isLasting: isLasting)
        }
    }

    static func shown(_ text: [UInt8]) -> String {
        let visible = String(decoding: text.prefix(shownMax), as: UTF8.self).unicodeScalars.map {
            $0.value < 0x20 || (0x7F...0x9F).contains($0.value) ? " " : $0
        }
        return String(String.UnicodeScalarView(visible)) + (text.count > shownMax ? "…" : "")
    }
}
