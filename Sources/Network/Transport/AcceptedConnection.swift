// Gives a connection that a listener accepted the handlers of its protocol.
import HTTP2
import HTTPMessages
import NIOCore
import NIOHTTP1
import Synchronization
import TLS

/// A connection between its accept and the choice of its protocol.
struct AcceptedConnection {
    let number: Int
    let address: String
    let serving: Serving

    func install(on channel: any Channel, tls: TLSContext?) throws {
        let address = address
        let serving = serving
        let watch = try installWatch(on: channel)
        guard let tls else {
            watch.handshakeEnded()
            return try speakHTTP1(channel, watch, scheme: "http", certificate: nil)
        }
        let secure = try SecureHandler(
            tls, peer: nil, watch: watch,
            chooseProtocol: { secure, _ in try choose(secure, channel, watch, tls.settings.protocols) },
            handshakeFailed: { failure in
                serving.refusals.note(.init(failure), of: address, "\(failure)")
                serving.counters.failedHandshakes.add(1, ordering: .relaxed)
            })
        try channel.pipeline.syncOperations.addHandler(secure)
    }

    func installCleartextHTTP2(on channel: any Channel) throws {
        let watch = try installWatch(on: channel)
        watch.handshakeEnded()
        let shell = CleartextHandler()
        try speakHTTP2(shell, channel, watch, serving.limits)
        try channel.pipeline.syncOperations.addHandler(shell)
    }

    private func installWatch(on channel: any Channel) throws -> WireWatch {
        let watch = WireWatch(counters: [serving.counters], limits: serving.limits) { serving.brokeOff($0, address) }
        try channel.pipeline.syncOperations.addHandler(watch)
        return watch
    }

    private func choose(
        _ secure: SecureHandler, _ channel: any Channel, _ watch: WireWatch, _ offered: [String]
    ) throws {
        switch secure.applicationProtocol {
        case "h2": try speakHTTP2(secure, channel, watch, serving.limits)
        case TLSSettings.joinProtocol:
            let end = channel.eventLoop.scheduleTask(in: TimeAmount(serving.limits.anonymousTimeMax)) {
                channel.close(promise: nil)
            }
            channel.closeFuture.whenComplete { _ in end.cancel() }
            try speakHTTP2(secure, channel, watch, .pages)
        case nil where serving.limits.assumesHTTP2: try speakHTTP2(secure, channel, watch, serving.limits)
        case nil where !offered.contains("http/1.1"): throw TLSFailure.noCommonProtocol
        default: try speakHTTP1(channel, watch, scheme: "https", certificate: secure.peerCertificate)
        }
    }

    private func speakHTTP2(
        _ shell: any LinkShell, _ channel: any Channel, _ watch: WireWatch, _ limits: LinkLimits
    ) throws {
        let link = try HTTP2Link(.server, limits: limits, shell: shell, loop: channel.eventLoop)
        link.owner = ServedStreams(
            link, serving, Caller(address: address, certificate: shell.peerCertificate, connection: number))
        shell.hand(to: link)
        watch.watched = link
        serving.table.opened(number, by: shell.peerCertificate) { [mailbox = link.mailbox] in mailbox.post(.drain) }
        if let limit = limits.connectionsPerCertificateMax, let certificate = shell.peerCertificate,
            serving.table.count(of: certificate) > limit
        {
            serving.refusals.note(.crowd, of: address, "too many connections with this certificate")
            link.mailbox.post(.drain)
        }
    }

    private func speakHTTP1(
        _ channel: any Channel, _ watch: WireWatch, scheme: String, certificate: [UInt8]?
    ) throws {
        var limits = NIOHTTPDecoderLimitConfiguration()
        limits.maxHeaderFieldSize = serving.limits.http2.headerBytesMax
        limits.maxHeaderListSize = serving.limits.http2.headerBytesMax
        limits.maxHeaderFieldCount = serving.limits.http2.headerCountMax
        let pipeline = channel.pipeline.syncOperations
        try pipeline.configureHTTPServerPipeline(
            withPipeliningAssistance: true, withErrorHandling: true,
            withEncoderConfiguration: HTTPResponseEncoder.Configuration(), withDecoderLimitConfiguration: limits)
        let handler = HTTP1Handler(
            serving, Caller(address: address, certificate: certificate, connection: number), scheme: scheme,
            watch: watch,
            loop: channel.eventLoop)
        try pipeline.addHandler(handler)
        watch.watched = handler
        serving.table.opened(number, by: certificate) { [mailbox = handler.mailbox] in mailbox.post(.drain) }
    }
}

extension Refusals.Reason {
    init(_ failure: TLSFailure) {
        self =
            switch failure {
            case .noCertificate: .certificateMissing
            case .expired, .notYetValid: .certificateExpired
            case .unknownAuthority, .badCertificate, .wrongName: .certificateForeign
            default: .handshakeFailed
            }
    }
}
