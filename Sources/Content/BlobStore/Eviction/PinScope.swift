// Ties leases to the requests and builds that took them, so that eviction need not wait for them to expire.
import Digests
import Synchronization

/// This is a set of items. It keeps layers by digest rather than by `ItemName`, because each step of a chain names all
/// of them again.
struct ItemSet: Sendable {
    private var layers: Set<BlobDigest> = []
    private var others: Set<ItemName> = []

    var names: [ItemName] { layers.map(ItemName.layer) + others }

    /// Returns the items that were not in the set yet.
    @discardableResult
    mutating func insert(_ layers: [BlobDigest], _ others: [ItemName]) -> (layers: [BlobDigest], others: [ItemName]) {
        (layers.filter { self.layers.insert($0).inserted }, others.filter { self.others.insert($0).inserted })
    }
}

/// An owner is a build on whose behalf a node takes leases. It can tell whether the build is still running.
package struct LeaseOwner: Sendable {
    let id: String
    let isRunning: @Sendable () -> Bool

    package init(id: String, isRunning: @escaping @Sendable () -> Bool) {
        self.id = id
        self.isRunning = isRunning
    }
}

/// This records the items that each running build has used, and forgets a build once it has ended.
final class OwnedLeases: Sendable {
    private let owners = Mutex<[String: (owner: LeaseOwner, items: ItemSet)]>([:])

    /// Returns the items that `owner` had not used yet.
    func add(_ layers: [BlobDigest], _ others: [ItemName], to owner: LeaseOwner) -> [ItemName] {
        let new = owners.withLock { $0[owner.id, default: (owner, ItemSet())].items.insert(layers, others) }
        return new.layers.map(ItemName.layer) + new.others
    }

    /// Also forgets the builds that have ended.
    func ofRunningBuilds() -> [ItemName] {
        let running = owners.withLock { owners in
            owners = owners.filter { $0.value.owner.isRunning() }
            return owners
        }
        return running.values.flatMap(\.items.names)
    }
}

/// A scope covers one request. Whatever the request's tasks lease is held until the scope ends.
final class PinScope: Sendable {
    @TaskLocal static var current: PinScope?

    let owner: LeaseOwner?
    /// The request is a server's build, so nothing that it leases is needed after it.
    let isWholeBuild: Bool
    /// Nil once the request has ended; an unstructured task may outlive it.
    private let held = Mutex<(items: ItemSet, holds: [PinHold])?>((ItemSet(), []))

    init(owner: LeaseOwner?, isWholeBuild: Bool = false) {
        self.owner = owner
        self.isWholeBuild = isWholeBuild
    }

    var names: [ItemName] { held.withLock { $0?.items.names ?? [] } }

    func hold(_ layers: [BlobDigest], _ others: [ItemName], in pins: Pins) throws {
        try held.withLock { held in
            guard let new = held?.items.insert(layers, others), new.layers.count + new.others.count > 0 else { return }
            do {
                let hold = try pins.hold(layers: new.layers, new.others)
                held?.holds.append(hold)
            } catch {
                // They are not held, so the next lease must try again.
                held?.items = ItemSet()
                throw error
            }
        }
    }

    func end() { held.withLock { $0 = nil } }
}
