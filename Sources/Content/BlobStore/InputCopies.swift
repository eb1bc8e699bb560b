// Locates the copies of Docker builds' inputs in a store.
import Digests
import Layers
package import SystemPackage

/// The copies are files that callers sent, mirrors, file lists, downloads and git clones. The item name of each is its
/// path below the store's root.
package struct InputCopies: Sendable {
    private let layers: LayerDirectory
    private var root: FilePath { layers.storeRoot }

    private static let contextPrefix = "sent-files"
    /// The entries of these directories are named by digests.
    private static let byDigest = [TreeMirrors.directoryName, ListSegments.directoryName, StoredDownload.directoryName]
    private static let callers = "callers"
    /// Where `CloneStore` keeps clones, below the root or a caller's home.
    private static let clones = "weft/remotes"
    /// The entries of the store's root that hold copies.
    static let directoryNames = byDigest + [callers, "weft"]

    package init(_ store: Store) { self.init(of: store.layers) }

    init(of layers: LayerDirectory) { self.layers = layers }

    /// Returns a path in the work area, since only this process knows what the file holds.
    package func newContextPath() -> FilePath { layers.work.temporaryPath(Self.contextPrefix) }

    /// The directory for the clones that only `caller` may read.
    package func home(of caller: String) -> FilePath {
        root.appending(Self.callers).appending(BlobDigest(of: Array(caller.utf8)).hex)
    }

    /// No cleaner deletes `paths` while the result lives. Check that they exist afterwards, not before.
    package func use(_ kind: ItemKind, at paths: [FilePath]) throws -> Use {
        let depth = root.components.count
        let names = paths.map { ItemName(kind, FilePath(root: nil, $0.components.dropFirst(depth)).string) }
        return Use(try layers.pins.hold(names, settlingOnRelease: true), paths, names, layers.events)
    }

    package final class Use: Sendable {
        private let hold: PinHold
        private let paths: [FilePath]
        private let names: [ItemName]
        private let events: EventLog

        fileprivate init(_ hold: PinHold, _ paths: [FilePath], _ names: [ItemName], _ events: EventLog) {
            self.hold = hold
            self.paths = paths
            self.names = names
            self.events = events
        }

        /// The new time has a directory measured again.
        deinit {
            for path in paths { Disk.noteUse(path) }
            events.note(.changed, names)
        }
    }

    /// Returns the directories that hold items of `kind`, relative to the store's root.
    static func directories(of kind: ItemKind, in root: FilePath) -> [String] {
        kind == .context
            ? children(of: "run", in: root) + byDigest
            : [clones] + children(of: callers, in: root).map { $0 + "/" + clones }
    }

    /// The files that callers have sent to the running servers.
    var sentFiles: [ItemName] {
        Self.children(of: "run", in: root).flatMap { Self.children(of: $0, in: root) }.map { ItemName(.context, $0) }
            .filter(Self.isName)
    }

    private static func children(of parent: String, in root: FilePath) -> [String] {
        ((try? Directory(root.appending(parent)).names()) ?? []).map {
            parent + "/" + String(decoding: $0, as: UTF8.self)
        }
    }

    static func isName(_ item: ItemName) -> Bool {
        let last = item.text.split(separator: "/").last ?? ""
        if byDigest.contains(where: { item.text == "\($0)/\(last)" }) { return BlobDigest(hex: last) != nil }
        if item.kind == .context { return last.hasPrefix(contextPrefix + "-") }
        return last.count == 36 && last.drop(while: \.isHexDigit) == ".git"
    }
}
