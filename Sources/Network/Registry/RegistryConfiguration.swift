// How to talk to registries: what the user allows, and what the client needs from outside (clock, chance, credentials).
package import HTTPClient
package import Logging

package struct RegistryConfiguration: Sendable {
    /// Plain HTTP where a registry doesn't speak TLS (`--insecure-registry`). Loopback hosts are always allowed it.
    package var allowsPlainHTTP = false
    /// The same for these alone, as `RepositoryName.registry` has them.
    package var plainHTTPHosts: Set<String> = []
    /// Accept any certificate (`--skip-tls-verify-registry`).
    package var skipsTLSVerification = false
    /// False: no redirect is followed, and an upload session must stay on the registry's origin.
    package var followsRedirects = true
    /// Shown to registries that ask for a certificate.
    package var identity: RegistryIdentity?
    package var credentials: any CredentialSource = NoCredentials()
    package var hosts = RegistryHosts()
    /// Decides on each address of a mirror, and of a confined request; nil allows all.
    package var addressFilter: (@Sendable (_ address: String, _ port: Int, _ isConfined: Bool) -> Bool)?
    /// The registries that are shown their client certificate of `certs.d`, as `host[:port]`; nil for all. The mirrors
    /// in `hosts` always are.
    package var certificateHosts: Set<String>?
    var certificateFolders: CertificateDirectories
    package var proxies: ProxySettings
    /// Authorities that are trusted beside the system's.
    package var certificates: CertificatePlaces
    package var userAgent = "weft"
    package var timeouts = RegistryTimeouts()
    package var bounds = RegistryBounds()
    /// Takes the place of `bounds.retryWaitMax` for rate limits.
    package var rateLimitWaits: RateLimitWaits?
    package var timing: Timing
    /// This host's time in unix milliseconds, to compare with registries'.
    package var now: @Sendable () -> Int64
    /// A number from 0 up to 1, another at each call: spreads the retries of many clients.
    package var jitter: @Sendable () -> Double
    package var logger: Logger
    /// Tells the user of long waits.
    package var warn: @Sendable (String) -> Void = { _ in }

    /// `environment` may name proxies and certificates.
    package init(
        timing: Timing = Timing(ContinuousClock()), now: @escaping @Sendable () -> Int64,
        jitter: @escaping @Sendable () -> Double, logger: Logger, environment: [String: String] = [:]
    ) {
        proxies = ProxySettings(environment)
        certificates = CertificatePlaces(environment)
        certificateFolders = CertificateDirectories(environment: environment)
        self.timing = timing
        self.now = now
        self.jitter = jitter
        self.logger = logger
    }
}

package struct RegistryTimeouts: Sendable {
    package var connect = Duration.seconds(10)
    /// Nothing was read or written for so long.
    package var idle = Duration.seconds(60)
    /// From the request to the first byte of the answer, and again to the last byte of a document (not of a blob).
    package var document = Duration.seconds(120)
    /// The same for the requests of an upload session: object stores copy gigabytes before they answer.
    package var commit = Duration.seconds(900)
    /// A credential helper's time to answer.
    package var credentialHelper = Duration.seconds(30)

    package init() {}
}

/// Bounds on what a registry can make us hold or do.
package struct RegistryBounds: Sendable {
    /// Pages of one tag listing; 1,000 tags are asked for at once.
    package var tagPagesMax = 10_000
    /// Tags of one listing.
    package var tagsMax = 2_000_000
    /// One page of a listing, in bytes. Docker's registry sends all tags in one page: 400,000 stages fit.
    package var tagPageBytesMax = 32 << 20
    /// Pages of one list of referrers, bytes of all of them, and strings of one.
    package var referrerPagesMax = 100
    package var referrersBytesMax = 4 << 20
    package var referrerStringsMax = 200_000
    /// Attempts of one request that may be repeated, the first included.
    package var attemptsMax = 5
    /// Longest that one request waits in all because the registry said so (429, 503): 5 minutes, as werf does.
    package var retryWaitMax = Duration.seconds(300)
    /// Longest wait for a manifest that is held back until it is scanned (412), within `retryWaitMax`: as in werf.
    package var scanWaitMax = Duration.seconds(120)
    /// Longest wait for a tag that the registry has to become readable: replicas and caches lag.
    package var tagLagMax = Duration.seconds(60)
    /// A registry whose answer to a complete upload was lost gets a second for so many bytes to finish storing them.
    package var storedBytesPerSecondMin: Int64 = 4 << 20
    /// Connections lost in the middle of one blob, in either direction, one after the other without progress: then it
    /// is given up.
    package var blobLossesInRowMax = 3
    /// The same for all of one blob's connections.
    package var blobLossesMax = 30
    /// Bytes that a connection has to bring to count as progress.
    package var blobProgressBytes: Int64 = 1 << 20
    /// A body that comes more slowly, in bytes a second, is no better than a lost connection.
    package var bytesPerSecondMin: Int64 = 1 << 10
    /// The time of waiting over which that rate is averaged.
    package var rateWindow = Duration.seconds(60)
    /// Redirects followed for one request.
    package var redirectsMax = 5
    /// Rounds of 401 and new authorization for one request.
    package var authorizationRoundsMax = 3
    /// Blobs of up to so many bytes go up in one PUT; larger ones in a session that can be resumed.
    package var singleUploadBytesMax: Int64 = 4 << 20
    /// Connections to one host at a time. A request that finds none free within `RegistryTimeouts.connect` fails, so
    /// that this has to be more than run at once; each takes a descriptor, of which processes often have 1,024.
    package var connectionsMax = 256

    package init() {}
}

/// Time as the client sees it; tests give one that jumps.
package struct Timing: Sendable {
    let sleep: @Sendable (Duration) async throws -> Void
    /// Since any fixed moment.
    let now: @Sendable () -> Duration

    package init<C: Clock>(_ clock: C) where C.Duration == Duration {
        let start = clock.now
        sleep = { try await clock.sleep(for: $0) }
        now = { start.duration(to: clock.now) }
    }
}

extension RegistryConfiguration {
    /// The same for who asks as anybody.
    package var withoutCredentials: RegistryConfiguration {
        var copy = self
        copy.credentials = NoCredentials()
        return copy
    }
}
