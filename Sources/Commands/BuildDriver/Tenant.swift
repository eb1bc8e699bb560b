// Names whose class and scope a build on a mesh has.
import MeshProtocol
package import PKI
import PeerConnections
import RPC
package import Stages

package struct Tenant: Sendable {
    /// The partition that requests to nodes name. For a client without a login it is the personal one.
    package let home: CachePartition
    /// The scope of the certificate, and the path of its repository. Both are empty without a login.
    package let scope: String
    let repository: String
    /// As `CertifiedPeer.actor`.
    let actor: String

    /// - Parameter client: the identity with which this process calls nodes. It is `peer`, or the server that `peer` calls.
    package init(_ peer: CertifiedPeer, through client: CertifiedPeer, in buildClass: String) {
        home = PeerIdentity(client).home(for: PeerIdentity(peer), in: buildClass)
        scope = peer.subject.scope?.id ?? ""
        repository = peer.subject.scope?.repository ?? ""
        actor = peer.actor
    }

    /// The partition of all that no secret has touched.
    package var partition: CachePartition { home.common }
}
