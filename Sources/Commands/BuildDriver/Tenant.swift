// Whose class and scope a build on a mesh has.
package import PKI
package import Stages

package struct Tenant: Sendable {
    package let partition: CachePartition
    /// The path of the scope's repository; empty without a scope.
    let repository: String
    /// As `CertifiedPeer.actor`.
    let actor: String

    package init(_ peer: CertifiedPeer, in buildClass: String) {
        partition = CachePartition(buildClass: buildClass, scope: peer.subject.scope?.id ?? "")
        repository = peer.subject.scope?.repository ?? ""
        actor = peer.actor
    }
}
