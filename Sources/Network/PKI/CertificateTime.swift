// The validity period of a certificate.

/// A span of Unix seconds; both ends are in it.
struct CertificateTime {
    /// Clocks of a mesh may differ by as much: a certificate begins that much before it was made. Seconds.
    static let slack: Int64 = 300

    let first: Int64
    let last: Int64

    /// From `now` on, and `slack` before.
    init(from now: Int64, seconds: Int64) {
        first = now - Self.slack
        last = now + seconds
    }

    init(first: Int64, last: Int64) {
        self.first = first
        self.last = last
    }

    func ending(noLaterThan end: Int64) -> Self { Self(first: first, last: min(last, end)) }
}
