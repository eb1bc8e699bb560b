// Reports the steps, layers and blobs that enter or leave the store.
package import Digests
import Layers
import Linux
import Synchronization
import SystemPackage

/// The watch sees the changes of all processes. It lists the whole store at first, and again whenever the kernel has
/// dropped events.
package final class StoreWatch: Sendable {
    package enum Item: Hashable, Sendable {
        case step(StageDigest)
        case layer(BlobDigest)
        case blob(BlobDigest)
    }

    package struct News: Hashable, Sendable {
        package var held: [Item] = []
        package var dropped: [Item] = []
    }

    /// Smaller blobs are not reported, because the files of contexts come by the hundred thousand.
    package static let blobBytesMin: Int64 = 64 << 10

    private enum Area: CaseIterable {
        case steps, layers, blobs
    }

    private struct State {
        var known: Set<Item> = []
        /// The whole store must be listed, as at first and after events were lost.
        var isBlind = true
    }

    private let store: Store
    private let watch: DirectoryWatch
    private let folders: [CInt: Area]
    private let state = Mutex(State())

    package init(_ store: Store) throws {
        self.store = store
        watch = try DirectoryWatch()
        var folders: [CInt: Area] = [:]
        for folder in Area.allCases {
            // Changes of time are watched only for layers, whose directory is touched when it is found intact. Blobs
            // and steps are touched at every use.
            let events: DirectoryWatch.Events = folder == .layers ? [.names, .metadata] : .names
            folders[try watch.add(FileName(Self.path(folder, of: store).string), for: events)] = folder
        }
        self.folders = folders
    }

    private static func path(_ folder: Area, of store: Store) -> FilePath {
        switch folder {
        case .steps: store.steps.path
        case .layers: store.layers.path
        case .blobs: store.blobs.path
        }
    }

    /// What changed since the last call; at the first one, everything that is held. Blocks while it looks at the disk.
    package func news() throws -> News {
        try state.withLock { state in
            var touched = try touched(&state)
            if state.isBlind {
                touched = state.known
                for folder in Area.allCases { touched.formUnion(try items(in: folder)) }
                state.isBlind = false
            }
            var news = News()
            for item in touched {
                if isHeld(item) {
                    if state.known.insert(item).inserted { news.held.append(item) }
                } else if state.known.remove(item) != nil {
                    news.dropped.append(item)
                }
            }
            return news
        }
    }

    private func items(in folder: Area) throws -> [Item] {
        try Directory(Self.path(folder, of: store)).names().compactMap { Self.item(folder, $0) }
    }

    /// Nil for locks and whatever else lies there.
    private static func item(_ folder: Area, _ name: [UInt8]) -> Item? {
        let text = String(decoding: name, as: UTF8.self)
        return switch folder {
        case .steps: StageDigest(text).map { .step($0) }
        case .layers: BlobDigest(hex: text).map { .layer($0) }
        case .blobs: BlobDigest(hex: text).map { .blob($0) }
        }
    }

    private func isHeld(_ item: Item) -> Bool {
        switch item {
        case .step(let digest): Disk.size(store.steps.path.appending(digest.hex)) != nil
        case .layer(let diffID): store.layers.isWhole(diffID)
        case .blob(let digest): (store.blobs.size(digest) ?? 0) >= Self.blobBytesMin
        }
    }

    /// Drains the pending events, and returns the items that they name.
    private func touched(_ state: inout State) throws -> Set<Item> {
        var touched: Set<Item> = []
        let isComplete = try watch.drain { number, name in
            if let folder = folders[number], let item = Self.item(folder, name) { touched.insert(item) }
        }
        if !isComplete { state.isBlind = true }
        return touched
    }
}
