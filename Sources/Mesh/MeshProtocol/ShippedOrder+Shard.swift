// A shipped order as a part of its shard.
package import Stages

extension ShippedOrder {
    /// The same as `StageOrder.filled(by:)`; the orders that follow it stay away.
    package func filled(by made: [StageIndex: LayerName?]) -> ShippedOrder { replacing(order.filled(by: made)) }

    /// The same shipment for another form of its order.
    package func replacing(_ order: StageOrder) -> ShippedOrder {
        ShippedOrder(
            build: build, order: order, contexts: contexts, layers: layers, secrets: secrets, watcher: watcher,
            buildClass: buildClass, groups: groups)
    }

    /// A node's name for a group of a client. Names of groups can be guessed, and no client may charge slots to another's.
    package static func group(_ name: String, of client: String) -> String { client + "/" + name }

    package func scopingGroups(to client: String) -> ShippedOrder {
        var scoped = self
        scoped.groups = groups.map { Self.group($0, of: client) }
        return scoped
    }

    /// Handed over together with the next orders of its shard.
    package func followed(by following: [ShippedOrder]) -> ShippedOrder {
        var first = self
        first.following = following
        return first
    }
}
