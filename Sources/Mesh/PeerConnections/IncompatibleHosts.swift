// Remembers the hosts of another protocol that a process has met lately, for `weft mesh status`.
import FoundationEssentials
package import HTTPMessages
import HTTPTypes
package import NodeState
package import RPC
import Synchronization
import Transport

/// A host is forgotten when it comes with the right protocol, or when it has not come for a while.
package final class IncompatibleHosts: Sendable {
    /// When the list is full, the host that came longest ago makes room. Those without a certificate go first, since anybody
    /// can add them.
    static let hostsMax = 256
    private static let answerBytesMax = 1 << 20

    private let now: @Sendable () -> ContinuousClock.Instant
    private let met = Mutex<[(host: IncompatibleHost, at: ContinuousClock.Instant)]>([])

    package init(now: @escaping @Sendable () -> ContinuousClock.Instant = { .now }) { self.now = now }

    package var all: [IncompatibleHost] {
        met.withLock { met in
            met.removeAll { $0.at.duration(to: now()) > Self.lifetime(of: $0.host) }
            return met.map(\.host)
        }
    }

    /// A node that runs keeps dialling its peers, whereas a client comes only to build.
    private static func lifetime(of host: IncompatibleHost) -> Duration { .seconds(host.role == .node ? 120 : 3_600) }

    /// Lists the host if its version is incompatible, and otherwise takes it off the list.
    func note(_ version: MeshVersion, certificate: [UInt8]?, address: String? = nil) {
        // Every request comes here, and usually no certificate has to be parsed.
        if version.isCompatible, all.isEmpty { return }
        let host = IncompatibleHost(version, certificate: certificate, address: address)
        met.withLock { met in
            met.removeAll { $0.host.role == host.role && $0.host.name == host.name }
            if !version.isCompatible { met.append((host, now())) }
            if met.count > Self.hostsMax { met.remove(at: met.firstIndex { $0.host.role == .host } ?? 0) }
        }
    }

    /// Answers `PeerPath.incompatible`. A job that has logged in learns nothing of other clients.
    package func answer(_ peer: PeerIdentity) -> ServedResponse {
        let shown = all.filter { !peer.isJob || $0.role == .node }
        return ServedResponse(
            HTTPResponse(status: .ok), body: .bytes(Array((try? JSONEncoder().encode(shown)) ?? Data())))
    }

    /// Returns the hosts that a node has met.
    package static func known(to node: PeerAddress, over links: PeerLinks, within timeout: Duration) async throws
        -> [IncompatibleHost]
    {
        let (_, body) = try await links.connection(to: node).request(
            .peer(.get, PeerPath.incompatible), deadline: timeout)
        return try JSONDecoder().decode(
            [IncompatibleHost].self, from: Data(try await body.bytes(atMost: answerBytesMax)))
    }
}

extension IncompatibleHost {
    /// - Parameter address: names a host that has no certificate of the mesh.
    init(_ version: MeshVersion, certificate: [UInt8]?, address: String? = nil) {
        let peer = certificate.flatMap { try? PeerIdentity(certificate: $0) }
        self.init(
            peer.map { $0.role == .node ? .node : .client } ?? .host, name: peer?.name ?? address ?? "without a name",
            version: version)
    }
}
