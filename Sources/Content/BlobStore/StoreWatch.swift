// Reports the steps, layers and blobs that enter or leave the store.
package import Digests
import Synchronization

/// The watch reads the events of all processes from the index. It lists the whole store at first, and again whenever it
/// has missed events.
package final class StoreWatch: Sendable {
    package enum Item: Hashable, Sendable {
        case step(StageDigest)
        case layer(BlobDigest)
        case blob(BlobDigest)

        fileprivate init?(_ name: ItemName) {
            let item: Item? =
                switch name.kind {
                case .step: StageDigest(name.text).map(Item.step)
                case .layer: BlobDigest(hex: name.text).map(Item.layer)
                case .blob: BlobDigest(hex: name.text).map(Item.blob)
                default: nil
                }
            guard let item else { return nil }
            self = item
        }
    }

    package struct News: Hashable, Sendable {
        package var held: [Item] = []
        package var dropped: [Item] = []
    }

    /// Smaller blobs are not reported, because the files of contexts come by the hundred thousand.
    package static let blobBytesMin: Int64 = 64 << 10

    private struct State {
        var known: Set<Item> = []
        /// The last event that was read, or nil if the whole store must be listed.
        var position: (session: Int, turn: Int64)?
        /// The times that the directories of layers and blobs had when `removedByOthers` last looked.
        var directoryTimes: [Int64?] = []
    }

    private let store: Store
    private let state = Mutex(State())

    package init(_ store: Store) { self.store = store }

    static func mayReport(_ item: StoredItem) -> Bool {
        Item(item.name) != nil && (item.name.kind != .blob || item.byteCount >= blobBytesMin)
    }

    /// Returns what changed since the last call, and at the first call everything that is held. After an error, the next
    /// call reports what this one missed.
    package func news() throws -> News {
        // On a full disk the events wait, and the rest is reported.
        try? store.events.flush()
        return try state.withLock { state in
            var position = state.position
            var touched = try changes(since: &position) ?? all(&position).union(state.known)
            if touched.isEmpty { touched = removedByOthers(&state) }
            var news = News()
            for item in touched where try isHeld(item) != state.known.contains(item) {
                if state.known.contains(item) { news.dropped.append(item) } else { news.held.append(item) }
            }
            state.known.formUnion(news.held)
            state.known.subtract(news.dropped)
            state.position = position
            return news
        }
    }

    /// Returns nil if events were missed.
    private func changes(since position: inout (session: Int, turn: Int64)?) throws -> Set<Item>? {
        guard case (let session, var turn)? = position, try store.index.session() == session else { return nil }
        var touched: Set<Item> = []
        while case let batch = try store.index.read(in: session, { try EventLog.entries(after: turn, in: $0) }),
            let last = batch.last
        {
            guard batch[0].turn == turn &+ 1, last.turn > turn else { return nil }
            for case (_, let entry?) in batch where entry.event != .used {
                if let item = Item(entry.name) { touched.insert(item) }
            }
            turn = last.turn
        }
        position = (session, turn)
        return touched
    }

    /// Other programs write no events. This looks for all known files, so it waits for a call that finds no change.
    private func removedByOthers(_ state: inout State) -> Set<Item> {
        let times = [store.layers.path, store.blobs.path].map(Disk.lastWrite)
        guard times != state.directoryTimes else { return [] }
        state.directoryTimes = times
        return state.known.filter { item in
            switch item {
            case .step: false
            case .layer(let diffID): store.layers.identity(of: diffID) == nil
            case .blob(let digest): !store.blobs.contains(digest)
            }
        }
    }

    private func all(_ position: inout (session: Int, turn: Int64)?) throws -> Set<Item> {
        let session = try store.index.session()
        position = (session, try store.index.read(in: session, EventLog.lastTurn))
        var items = Set(try store.steps.keys().compactMap { Item(ItemName(.step, $0)) })
        for kind in [ItemKind.layer, .blob] {
            try StorePlaces(root: store.root).list(kind) { names in
                items.formUnion(try names.compactMap(Item.init).filter { try kind == .layer || isHeld($0) })
            }
        }
        return items
    }

    private func isHeld(_ item: Item) throws -> Bool {
        switch item {
        case .step(let digest): try store.steps.byteCount(of: digest.hex) != nil
        case .layer(let diffID): store.layers.isWhole(diffID)
        case .blob(let digest): (store.blobs.size(digest) ?? 0) >= Self.blobBytesMin
        }
    }
}
