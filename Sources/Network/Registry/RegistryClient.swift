// The client of OCI registries: finds the endpoint, authorizes, repeats, and turns refusals into errors.
import HTTPClient
import HTTPTypes
package import Images
import Logging
import Synchronization
import Tasks

/// Talks to any number of registries over one pool of connections. Call `shutdown` at the end.
package final class RegistryClient: Sendable {
    let configuration: RegistryConfiguration
    let exchange: HTTPExchange
    let pushes = SingleFlight<PushedBlob>()
    let manifestNotes = ManifestNotes()
    let outages: Outages
    let pushTargets = Mutex<Set<RepositoryName>>([])
    let finder: EndpointFinder
    let authorizer: Authorizer
    let logins = LoginChoices()
    let mirrors: MirrorChoice

    package init(_ configuration: RegistryConfiguration) {
        self.configuration = configuration
        exchange = HTTPExchange(configuration)
        outages = Outages(configuration)
        finder = EndpointFinder(exchange, configuration)
        authorizer = Authorizer(exchange, configuration)
        mirrors = MirrorChoice(configuration, finder)
    }

    /// The same connections with other credentials, and tokens of its own. Only `other` is shut down.
    ///
    /// - Parameter offered: on a node, which has no credentials for bases. Requests without mirrors share their tokens.
    package init(sharing other: RegistryClient, as credentials: any CredentialSource, offered: MirrorOffer? = nil) {
        var configuration = other.configuration
        configuration.credentials = credentials
        self.configuration = configuration
        exchange = other.exchange
        outages = other.outages
        finder = other.finder
        mirrors = other.mirrors.adding(offered)
        authorizer = offered?.mirrors.isEmpty == true ? other.authorizer : Authorizer(exchange, configuration)
    }

    /// Closes the idle connections and fails the requests that run.
    package func shutdown() async throws { await exchange.shutdown() }

    /// Checks that `host` (`docker.io`, `localhost:5000`) is a registry that answers us.
    package func ping(_ host: String) async throws {
        let asked = Asked(what: "reach the registry", host: host)
        let endpoint = try await endpoint(host, asked)
        await exchange.discard(try await perform(Request(.get, endpoint.api("")), endpoint, .registry, asked))
    }

    /// From now on requests to the registry of `repository` are retried for up to `timeout` while it is unavailable, provided
    /// that it has answered this client or `wasUsedBefore`.
    package func waitOutOutages(
        of repository: RepositoryName, upTo timeout: Duration, wasUsedBefore: @escaping @Sendable () -> Bool
    ) {
        outages.register(repository.registry, timeout: timeout, wasUsedBefore: wasUsedBefore)
    }

    /// How far our clock is from that of the repository's registry, as its last answer said; nil when none said it.
    package func clockReading(of repository: RepositoryName) async throws -> ClockReading? {
        let asked = Asked(what: "get the time", host: repository.registry)
        return exchange.clocks[try await endpoint(of: repository, asked).address]
    }

    /// The registry that holds `repository`, never one of its mirrors.
    func endpoint(of repository: RepositoryName, _ asked: Asked) async throws -> Endpoint {
        try await endpoint(mirrors.registry(of: repository, asked), asked)
    }

    func endpoint(_ host: String, _ asked: Asked) async throws -> Endpoint {
        var failures = Outages.Failures()
        while true {
            let sent = configuration.timing.now()
            do {
                return try await finder.endpoint(host, .standard, by: mirrors.route(to: host, asked), asked)
            } catch let failure as LinkFailure {
                let error = failure.error(asked)
                guard let delay = try outages.delay(after: error, of: host, sent: sent, &failures) else { throw error }
                try await configuration.pause(delay, "a connection failed", asked, failure.reason)
            }
        }
    }

    /// Sends `request` until it is answered with success or with a status in `accepting`.
    ///
    /// Only for requests that may arrive twice. Throws `RegistryError`, the source's own error, or a cancellation.
    func perform(
        _ request: Request, _ endpoint: Endpoint, _ scope: Scope, _ asked: Asked, accepting: Set<Int> = []
    ) async throws -> Answer {
        try await repeating(endpoint, asked) {
            let answer = try await authorized(request, endpoint, scope, asked)
            if (200..<300).contains(answer.status) || accepting.contains(answer.status) { return .done(answer) }
            return .refused(try await refusal(answer, asked), .init(status: answer.status, answer.headers))
        }
    }

    /// The same with the whole body of a success: a connection that is lost in its middle is lost, too.
    func performWhole(
        _ request: Request, _ endpoint: Endpoint, _ scope: Scope, _ asked: Asked, bytesMax: Int
    ) async throws -> (answer: Answer, bytes: [UInt8]) {
        try await repeating(endpoint, asked) {
            let answer = try await authorized(request, endpoint, scope, asked)
            guard (200..<300).contains(answer.status) else {
                return .refused(try await refusal(answer, asked), .init(status: answer.status, answer.headers))
            }
            return .done((answer, try await exchange.collect(answer, bytesMax: bytesMax, asked)))
        }
    }

    func repeating<Value>(
        _ endpoint: Endpoint, _ asked: Asked, _ attempt: () async throws -> Attempt<Value>
    ) async throws -> Value {
        try await configuration.patience(with: endpoint).repeating(
            "a registry returned a transient error", asked, outages: endpoint.isMirror ? nil : outages, attempt)
    }

    func refusal(_ answer: Answer, _ asked: Asked) async throws -> RegistryError {
        let body = (try? await exchange.collect(answer, bytesMax: Refusal.bytesMax, asked)) ?? []
        if Task.isCancelled { throw CancellationError() }
        return Refusal(status: answer.status, body: body).error(asked)
    }
}
