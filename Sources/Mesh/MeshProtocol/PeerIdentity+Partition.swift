// Which partition of the caches a peer's request is for.
package import RPC
package import Stages

extension PeerIdentity {
    /// The partition that a request with this name gets, or nil if the peer may not use it.
    ///
    /// A job always gets its own scope, also when its release names only the class. A client without a login may name any
    /// scope of its classes: that is how a server builds for its callers.
    package func partition(named name: String) -> CachePartition? {
        let asked = CachePartition(name: name)
        guard classes.contains(asked.buildClass), asked.scope.utf8.allSatisfy({ (0x21...0x7E).contains($0) }) else {
            return nil
        }
        guard isJob || !scope.isEmpty else { return asked }
        return !asked.isScoped || asked.scope == scope
            ? CachePartition(buildClass: asked.buildClass, scope: scope) : nil
    }
}
