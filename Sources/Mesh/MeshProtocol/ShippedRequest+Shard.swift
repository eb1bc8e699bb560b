// A shipped order as a part of its shard.
package import RPC
package import Stages

extension ShippedRequest {
    /// The same as `ExecRequest.filled(by:)`; the orders that follow it stay away.
    package func filled(by made: [StageIndex: LayerID?]) -> ShippedRequest { replacing(order.filled(by: made)) }

    package var buildClass: String { CachePartition(name: partition).buildClass }

    /// The same shipment for another form of its order.
    package func replacing(_ order: ExecRequest) -> ShippedRequest {
        var replaced = ShippedRequest(
            build: build, order: order, contexts: contexts, layers: layers, secrets: secrets, watcher: watcher,
            partition: partition, groups: groups)
        replaced.home = home
        replaced.caller = caller
        replaced.mirrors = mirrors
        return replaced
    }

    /// The request as a node runs it for `peer`, with the step's taint and partition. A client's step is personal if a
    /// secret has touched it, and otherwise belongs to the class. Nil if the peer may not use the partition.
    ///
    /// A client can only narrow the audience. One that hides the taint of its inputs gives away nothing but its own results.
    ///
    /// - Parameter inputs: the taints of the shard's earlier steps that this one is built on or reads.
    package func admitted(for peer: PeerIdentity, after inputs: [StepTaint]) -> ShippedRequest? {
        guard let own = peer.partition(named: partition) else { return nil }
        var audience = secrets.isEmpty && order.introspection == nil ? order.work.audience : .scope
        if own.isScoped, order.ignoresCache || order.refreshedAt > 0 { audience = min(audience, .repository) }
        // A step digest does not prove which layers a step read from other stages.
        let isInfluenced = audience < .buildClass || !order.work.sourceStages.isEmpty
        var tainted = order
        tainted.taint = StepTaint(audience: audience, actors: isInfluenced ? [peer.actor, caller] : [])
        for taint in [order.taint] + inputs { tainted.taint.formUnion(taint) }
        var admitted = replacing(tainted)
        admitted.home = own.name
        admitted.partition = (tainted.taint.audience == .scope ? own : own.common).name
        return admitted
    }

    /// A node's name for a group of a client. Names of groups can be guessed, and no client may charge slots to another's.
    package static func group(_ name: String, of client: String) -> String { client + "/" + name }

    package func scopingGroups(to client: String) -> ShippedRequest {
        var scoped = self
        scoped.groups = groups.map { Self.group($0, of: client) }
        return scoped
    }

    /// Handed over together with the next orders of its shard.
    package func followed(by following: [ShippedRequest]) -> ShippedRequest {
        var first = self
        first.following = following
        return first
    }
}
