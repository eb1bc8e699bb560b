// Where etcd is and how long it may take.

package struct EtcdConfiguration: Sendable {
    /// `http://127.0.0.1:2379` or `https://…`, without a path.
    package var endpoints: [String]
    package var tls: EtcdTLS?
    /// Asked for each new connection, so that renewed certificates are used. `tls` stands in where it fails.
    package var currentTLS: (@Sendable () throws -> EtcdTLS?)?
    package var timeouts = EtcdTimeouts()
    package var bounds = EtcdBounds()

    package init(endpoints: [String], tls: EtcdTLS? = nil) {
        self.endpoints = endpoints
        self.tls = tls
    }
}

/// Certificates as PEM. Never printed.
package struct EtcdTLS: Sendable, CustomStringConvertible, CustomReflectable {
    /// Who may have signed etcd's certificate: nobody else is believed.
    package let authorities: [UInt8]
    package let certificate: [UInt8]
    package let key: [UInt8]

    package init(authorities: [UInt8], certificate: [UInt8], key: [UInt8]) {
        self.authorities = authorities
        self.certificate = certificate
        self.key = key
    }

    package var description: String { "TLS with a certificate" }
    package var customMirror: Mirror { Mirror(self, children: []) }
}

package struct EtcdTimeouts: Sendable {
    package var connect = Duration.seconds(2)
    /// A call at one endpoint. Longer than etcd's own wait for agreement (7 s), so that it says itself what happened.
    package var call = Duration.seconds(10)
    /// A connection that said nothing for longer is not used again: whoever stands between may have forgotten it, and a
    /// write would be lost without a word.
    package var idle = Duration.seconds(60)
    /// A defragmentation.
    package var maintenance = Duration.seconds(120)

    package init() {}
}

package struct EtcdBounds: Sendable {
    /// One answer, in bytes.
    package var answerBytesMax = 64 << 20

    package init() {}
}

/// What can't be used to begin with.
package struct EtcdSetupError: Error, Hashable, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }
}
