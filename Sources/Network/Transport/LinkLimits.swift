// What one listener or connection bears: how many, how much, how long.
package import HTTP2

package struct LinkLimits: Sendable {
    package var http2 = HTTP2Limits()
    /// Connections at once, in all and from one address.
    package var connectionsMax = 2000
    package var connectionsPerAddressMax = 500
    /// Over HTTP/2; nil for any number.
    package var connectionsPerCertificateMax: Int?
    /// Bytes of one request's body. Between nodes there is no bound: a link for calls is one request, and may last for months;
    /// services bound what they take.
    package var requestBodyBytesMax = Int64.max
    /// From accept to the end of the TLS handshake.
    package var handshakeTimeMax = Duration.seconds(10)
    /// The whole life of a connection that a joining host makes without a certificate.
    package var anonymousTimeMax = Duration.seconds(20)
    /// From the first byte of a head to its last.
    package var headTimeMax = Duration.seconds(10)
    /// Without an exchange.
    package var idleTimeMax = Duration.seconds(300)
    /// Bytes a second of a request's body that is waited for, over `bodyRateWindow`; 0: any. Answers have their `AnswerPace`.
    package var bodyBytesPerSecondMin = 0
    package var bodyRateWindow = Duration.seconds(10)
    /// While bytes wait and the peer takes fewer than `takenBytesMin` of them.
    package var sendStallTimeMax = Duration.seconds(60)
    package var takenBytesMin: Int64 = 16 << 10
    /// Without any sign of life; the peer is asked for one after a third of it. Nil: not asked.
    package var silenceTimeMax: Duration? = .seconds(15)
    /// Bytes of a request's body that are thrown away after its response so that the connection can go on.
    package var discardedBytesMax = 1 << 20

    /// A caller that offers no ALPN name speaks HTTP/2.
    var assumesHTTP2 = false

    package init() {}

    /// Between nodes, who know each other: streams stay open for days, silence is found out.
    package static var peers: LinkLimits { LinkLimits() }

    /// For strangers: less of everything, and nobody may be slow.
    package static var registry: LinkLimits {
        var limits = LinkLimits()
        limits.http2 = .strangers
        limits.requestBodyBytesMax = 64 << 30
        limits.connectionsPerAddressMax = 100
        limits.idleTimeMax = .seconds(60)
        limits.bodyBytesPerSecondMin = 1024
        limits.silenceTimeMax = nil
        return limits
    }

    /// For who only reads a page.
    package static var pages: LinkLimits {
        var limits = registry
        limits.requestBodyBytesMax = 64 << 10
        return limits
    }

    /// For gRPC clients that are known: the owner of a unix socket, or who showed a certificate.
    package static var grpc: LinkLimits {
        var limits = LinkLimits()
        // buildx's remote driver makes the TLS connection itself, and offers no protocol.
        limits.assumesHTTP2 = true
        // `buildx bake` holds four or more streams for each target, and Ctrl-C resets them all at once.
        limits.http2.streamsMax = 8192
        limits.http2.resetsMax = 4 * 8192
        limits.http2.resetsPerSecond = 4096
        // grpc-go measures the bandwidth with a PING for each round trip.
        limits.http2.controlFramesMax = 1_000_000
        limits.http2.controlFramesPerSecond = 1_000_000
        // 1 MiB is what Go's HTTP/2 server takes.
        limits.http2.headerBytesMax = 1 << 20
        limits.http2.sentHeaderBytesMax = 1 << 20
        limits.http2.headerBlockBytesMax = 2 << 20
        limits.http2.headerCountMax = 32 << 10
        limits.http2.continuationsMax = 128
        // A few streams whose readers are busy must not stop the others.
        limits.http2.connectionWindowBytes = 256 << 20
        // Behind a load balancer all callers have one address.
        limits.connectionsMax = 4000
        limits.connectionsPerAddressMax = limits.connectionsMax
        limits.connectionsPerCertificateMax = limits.connectionsMax / 2
        limits.headTimeMax = .seconds(60)
        limits.silenceTimeMax = .seconds(60)
        // A client that answers PINGs may leave a stream unread, as when its output goes to a pager.
        limits.sendStallTimeMax = .seconds(24 * 3600)
        return limits
    }

    /// A client keeps its connections open.
    var isIdleClosed = true

    /// How often deadlines are looked at: several times within the shortest.
    var tick: Duration {
        let shortest = [handshakeTimeMax, headTimeMax, idleTimeMax, bodyRateWindow, sendStallTimeMax]
            .reduce(silenceTimeMax ?? idleTimeMax, min)
        return min(max(shortest / 4, .milliseconds(5)), .seconds(1))
    }
}
