// `ledger` of a node's config as values: where it is agreed what was published.

package enum LedgerSettings: Equatable, Sendable {
    /// Nodes of the mesh that run etcd from the ledger's beginning on. `own` is nil on a node that is none of them.
    case voters(names: [String], own: VoterSettings?)
    /// An etcd that the user runs; this node speaks to it for others.
    case etcd(EtcdSettings)
}

package struct VoterSettings: Equatable, Sendable {
    static let listenPort = 5_095
    static let clientPort = 5_096
    static let usualQuota = 4 << 30

    /// Of etcd, for the other voters; all use the same port.
    package let listen: Endpoint
    /// Of etcd, for this node; on a loopback address.
    package let client: Endpoint
    /// A folder.
    package let data: String
    package let files: LedgerFiles
    /// Bytes of the database.
    package let quota: Int
    /// False: without data the voter waits to be added, and never starts a new etcd cluster.
    package var bootstraps = true
}

extension VoterSettings {
    /// Of a node that its config does not name, and that becomes a voter while it runs: its certificates are put beside its
    /// data.
    package init(of peers: PeerSettings, store: String) {
        listen = Self.listen(peers)
        client = Self.client(peers)
        data = Self.data(store)
        files = LedgerFiles(
            certificate: data + "/ledger.pem", key: data + "/ledger.key", authority: data + "/ledger-authority.pem")
        quota = Self.usualQuota
    }

    static func listen(_ peers: PeerSettings) -> Endpoint { Endpoint(host: peers.listen.host, port: listenPort) }

    static func client(_ peers: PeerSettings) -> Endpoint {
        Endpoint(host: peers.listen.isLoopback ? peers.listen.host : "127.0.0.1", port: clientPort)
    }

    static func data(_ store: String) -> String { store + "/ledger" }
}

package struct EtcdSettings: Equatable, Sendable {
    /// `http://127.0.0.1:PORT` or `https://HOST:PORT`; at least one.
    package let urls: [String]
    /// Of all keys.
    package let prefix: String
    /// Nil for plain HTTP.
    package let files: LedgerFiles?
}

/// Paths of files of the ledger's own authority, never the mesh's. Those that a config names existed when it was read.
package struct LedgerFiles: Equatable, Sendable {
    package let certificate: String
    package let key: String
    package let authority: String
}
