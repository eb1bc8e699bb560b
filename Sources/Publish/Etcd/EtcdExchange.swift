// Calls to etcd over gRPC: one connection to each endpoint, made when it is needed, and all on one event loop.
import NIOCore
import NIOPosix
import TLS

final class EtcdExchange: Sendable {
    let hasCertificates: Bool
    private let tls: TLSContext?
    private let currentTLS: (@Sendable () throws -> EtcdTLS?)?
    private let timeouts: EtcdTimeouts
    private let answerBytesMax: Int
    private let loop: any EventLoop
    private let links: NIOLoopBoundBox<[EtcdEndpoint: EtcdLink]>

    init(_ configuration: EtcdConfiguration) throws(EtcdSetupError) {
        hasCertificates = configuration.tls != nil
        currentTLS = configuration.currentTLS
        timeouts = configuration.timeouts
        answerBytesMax = configuration.bounds.answerBytesMax
        tls = try configuration.endpoints.contains { $0.hasPrefix("https:") } ? Self.context(configuration.tls) : nil
        loop = MultiThreadedEventLoopGroup.singleton.next()
        links = .makeBoxSendingValue([:], eventLoop: loop)
    }

    /// Without certificates of its own, a client trusts the CAs of the host.
    private static func context(_ tls: EtcdTLS?) throws(EtcdSetupError) -> TLSContext {
        let identity = tls.map { TLSSettings.Identity(certificates: $0.certificate, key: $0.key) }
        var settings = TLSSettings(
            side: .client, protocols: ["h2"], identity: identity, authorities: tls?.authorities ?? [])
        settings.leastVersion = .tls12
        settings.trustsSystemCAs = tls == nil
        do { return try TLSContext(settings) } catch {
            throw EtcdSetupError("the certificates or the key for etcd can't be used: \(error)")
        }
    }

    /// Calls that are under way fail.
    func shutdown() async throws { try await loop.submit { [links] in Self.close(links) }.get() }

    deinit { loop.execute { [links] in Self.close(links) } }

    private static func close(_ links: NIOLoopBoundBox<[EtcdEndpoint: EtcdLink]>) {
        for link in links.value.values { link.close() }
        links.value = [:]
    }

    /// The answer to a call that etcd did. Throws `EtcdError` and `CancellationError`.
    func collect(_ call: EtcdCall, at endpoint: EtcdEndpoint) async throws -> ArraySlice<UInt8> {
        try Task.checkCancellation()
        let answer = loop.makePromise(of: ArraySlice<UInt8>.self)
        let asked = AskedCall(call: call, endpoint: endpoint, limit: call.limit ?? timeouts.call, answer: answer)
        return try await withTaskCancellationHandler {
            loop.execute { self.link(to: endpoint).begin(asked) }
            return try await asked.answer.futureResult.get()
        } onCancel: {
            asked.answer.fail(CancellationError())
        }
    }

    private func link(to endpoint: EtcdEndpoint) -> EtcdLink {
        if let link = links.value[endpoint] {
            if link.isUsable(idleMax: timeouts.idle) { return link }
            link.retire()
        }
        let link = EtcdLink(to: endpoint, answerBytesMax: answerBytesMax, loop: loop)
        let renewed = tls == nil ? nil : try? currentTLS.map { try Self.context($0()) }
        link.connect(renewed ?? tls, limit: timeouts.connect)
        links.value[endpoint] = link
        return link
    }
}

/// A call at one endpoint, and who waits for what comes of it.
struct AskedCall: Sendable {
    let call: EtcdCall
    let endpoint: EtcdEndpoint
    let limit: Duration
    /// May be told more than once: the first time counts.
    let answer: EventLoopPromise<ArraySlice<UInt8>>

    func fail(_ kind: EtcdError.Kind, _ outcome: EtcdError.Outcome, _ reason: String) {
        answer.fail(call.error(kind, outcome, at: endpoint.text, reason))
    }
}

extension TimeAmount {
    init(_ duration: Duration) {
        let (seconds, attoseconds) = duration.components
        self = .nanoseconds(seconds * 1_000_000_000 + attoseconds / 1_000_000_000)
    }
}
