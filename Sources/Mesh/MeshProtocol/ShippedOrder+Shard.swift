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

    /// Handed over together with the next orders of its shard.
    package func followed(by following: [ShippedOrder]) -> ShippedOrder {
        ShippedOrder(
            build: build, order: order, contexts: contexts, layers: layers, secrets: secrets, watcher: watcher,
            buildClass: buildClass, following: following, groups: groups)
    }
}
