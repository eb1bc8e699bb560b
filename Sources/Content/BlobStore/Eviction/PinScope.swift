// Ties leases to the requests and builds that took them, so that eviction need not wait for them to expire.
import Digests
import Synchronization

/// Layers are kept by digest: each step of a chain names all of them again.
struct ItemSet: Sendable {
    private var layers: Set<BlobDigest> = []
    private var others: Set<ItemName> = []

    var names: [ItemName] { layers.map(ItemName.layer) + others }

    /// Gives those that are new.
    @discardableResult
    mutating func insert(_ layers: [BlobDigest], _ others: [ItemName]) -> (layers: [BlobDigest], others: [ItemName]) {
        (layers.filter { self.layers.insert($0).inserted }, others.filter { self.others.insert($0).inserted })
    }
}

/// A build, as a node sees it.
package struct LeaseOwner: Sendable {
    let id: String
    let isRunning: @Sendable () -> Bool

    package init(id: String, isRunning: @escaping @Sendable () -> Bool) {
        self.id = id
        self.isRunning = isRunning
    }
}

/// What each running build has used.
final class OwnedLeases: Sendable {
    private let owners = Mutex<[String: (owner: LeaseOwner, items: ItemSet)]>([:])

    /// Gives those that are new to `owner`.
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

/// One request: what its tasks lease is held until it ends.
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
