// One HTTP request and its answer, with its redirects followed.
import HTTPClient
import HTTPTypes
import Images
import Logging
import Tasks

/// What is sent.
struct Request: Sendable {
    var method: HTTPRequest.Method
    var address: WebAddress
    var headers = HTTPFields()
    var body = RequestBody.none
    /// Only for bytes whose digest is checked afterwards.
    var mayLeaveTLS = false
    var route = Route()
    /// False where the body is a secret: a redirect would hand it to whoever is named there.
    var followsRedirects = true
    /// The registry may be busy for long before it answers: it stores or puts together what was uploaded.
    var endsUpload = false

    init(_ method: HTTPRequest.Method, _ address: WebAddress) {
        self.method = method
        self.address = address
    }
}

/// What is received: the head, and the body as it comes.
struct Answer: Sendable {
    let status: Int
    let headers: HTTPFields
    let body: ResponseBody
    /// Where it came from, after redirects.
    let address: WebAddress

    func header(_ name: String) -> String? { values(name).first }

    func values(_ name: String) -> [String] { HTTPField.Name(name).map { headers[values: $0] } ?? [] }

    /// RFC 9110 §8.6; nil when absent or not one number.
    var contentLength: Int64? {
        let values = headers[values: .contentLength]
        return values.count == 1 ? Int64(values[0]) : nil
    }
}

/// Sends requests. Credentials never follow a redirect to another origin, and no redirect leaves TLS but for bytes
/// that are checked.
final class HTTPExchange: Sendable {
    private let routes: HTTPRoutes
    private let timeouts: RegistryTimeouts
    private let followsRedirects: Bool
    private let redirectsMax: Int
    private let bytesPerSecondMin: Int64
    private let userAgent: String
    private let now: @Sendable () -> Int64
    let clocks = ClockReadings()
    private let logger: Logger

    init(_ configuration: RegistryConfiguration) {
        routes = HTTPRoutes(configuration)
        timeouts = configuration.timeouts
        followsRedirects = configuration.followsRedirects
        redirectsMax = configuration.bounds.redirectsMax
        bytesPerSecondMin = configuration.bounds.bytesPerSecondMin
        userAgent = configuration.userAgent
        now = configuration.now
        logger = configuration.logger
    }

    func shutdown() async { await routes.shutdown() }

    /// The answer, whatever its status. Throws `LinkFailure`, `RegistryError` and `CancellationError`.
    func send(_ request: Request, _ asked: Asked) async throws -> Answer {
        var request = request
        for _ in 0...redirectsMax {
            let answer = try await sendOnce(request, asked)
            guard request.followsRedirects else { return answer }
            guard followsRedirects else {
                guard (300..<400).contains(answer.status), request.method != .get, request.method != .head else {
                    return answer
                }
                await discard(answer)
                throw RegistryError.redirectedPush(asked, status: answer.status)
            }
            guard let next = try Redirect(of: request, answered: answer, asked)?.request else { return answer }
            await discard(answer)
            request = next
        }
        throw RegistryError(.unusable, asked, reason: "it redirected more than \(redirectsMax) times")
    }

    private func sendOnce(_ request: Request, _ asked: Asked) async throws -> Answer {
        let answering = request.endsUpload ? timeouts.commit : timeouts.document
        var prepared = ClientRequest(
            request.method, request.address.text,
            headTimeout: answering + request.body.duration(slowest: bytesPerSecondMin),
            idleTimeout: timeouts.idle)
        if request.endsUpload { prepared.processingTimeout = timeouts.commit }
        prepared.headers = request.headers
        prepared.headers[.userAgent] = userAgent
        prepared.content = request.body.content
        logger.debug(
            "registry request",
            metadata: ["method": "\(request.method)", "address": "\(request.address)"])
        let sent = now()
        let response = try await routes.send(prepared, to: request.address, by: request.route, asked)
        clocks[request.address] = ClockReading(sent: sent, received: now(), response.headers)
        let status = response.status
        logger.debug("registry response", metadata: ["address": "\(request.address)", "status": "\(status)"])
        return Answer(status: status, headers: response.headers, body: response.body, address: request.address)
    }

    /// The whole body, at most `bytesMax` and within the time for documents.
    func collect(_ answer: Answer, bytesMax: Int, _ asked: Asked) async throws -> [UInt8] {
        let tooLarge = RegistryError(
            .tooLarge, asked, status: answer.status, reason: "the response has more than \(bytesMax) bytes")
        if let length = answer.contentLength, length > Int64(bytesMax) { throw tooLarge }
        return try await Deadline.within(
            timeouts.document, otherwise: LinkFailure(reason: "the response timed out after \(timeouts.document)")
        ) {
            let bytes: [UInt8]?
            do {
                bytes = try await answer.body.collect(bytesMax: bytesMax)
            } catch {
                throw try LinkFailure.from(error)
            }
            guard let bytes else { throw tooLarge }
            return bytes
        }
    }

    /// Reads a short rest, so that the connection can be used again; a long one is cut.
    func discard(_ answer: Answer) async {
        _ = try? await collect(answer, bytesMax: Refusal.bytesMax, Asked(what: "read the rest of a response", host: ""))
    }
}
