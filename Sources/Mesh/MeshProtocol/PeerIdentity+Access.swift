// Decides whose steps, layers and logs an identity of the mesh may read (Scopes.md).
import Digests
package import RPC
package import Stages

extension PeerIdentity {
    /// Whether it may use the partitions of others, and read any layer. Whoever has a node's key could do so as that node.
    package var actsForOthers: Bool { isServer || hasNodeKey }

    /// The partition for what only this identity may have.
    package func home(in buildClass: String) -> CachePartition {
        scope.isEmpty
            ? CachePartition(buildClass: buildClass, client: clientID)
            : CachePartition(buildClass: buildClass, scope: scope)
    }

    /// The partition in which this identity builds for `caller`. Any client can keep its callers apart, but only one that
    /// acts for others reaches what they have built without it.
    package func home(for caller: PeerIdentity, in buildClass: String) -> CachePartition {
        let home = caller.home(in: buildClass)
        return mayUse(home) ? home : home.kept(by: clientID)
    }

    /// The partition that a request with this name gets, or nil if the peer may not use it. A class alone stands for the
    /// peer's own partition there.
    package func partition(named name: String) -> CachePartition? {
        let asked = CachePartition(name: name)
        let partition = asked.scope.isEmpty ? home(in: asked.buildClass) : asked
        return partition.scope.utf8.allSatisfy({ (0x21...0x7E).contains($0) }) && mayUse(partition) ? partition : nil
    }

    /// Whether it may see a build and read its log, apart from the rights of administrators.
    package func mayRead(_ build: BuildSummary) -> Bool {
        guard classes.contains(build.buildClass) else { return false }
        guard scope.isEmpty else { return scope == build.scope }
        if build.scope.isEmpty { return name == build.owner || name == build.origin?.caller }
        // A server reads the builds that it ran for jobs. A job's own record has the job's name, which a client may have too.
        return name == build.owner && !isJob && !build.isTenantVerified
    }

    private func mayUse(_ partition: CachePartition) -> Bool {
        guard classes.contains(partition.buildClass) else { return false }
        return actsForOthers || partition == home(in: partition.buildClass)
            || scope.isEmpty && partition.keeper == clientID
    }

    /// Stores keep steps under this ID, so its formula must not change. It outlasts the renewal of a certificate.
    private var clientID: String {
        let kind = hasNodeKey ? "node" : isJob ? "job" : "client"
        return String(BlobDigest(of: Array("\(kind) \(Self.certified(name))".utf8)).hex.prefix(24))
    }
}
