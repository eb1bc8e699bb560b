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
        return Use(try layers.pins.hold(names, settlingOnRelease: true), paths)
    }

    package final class Use: Sendable {
        private let hold: PinHold
        private let paths: [FilePath]

        fileprivate init(_ hold: PinHold, _ paths: [FilePath]) {
            self.hold = hold
            self.paths = paths
        }

        /// The new time also makes the next inventory measure a clone again.
        deinit { for path in paths { Disk.noteUse(path) } }
    }

    /// All entries of the directories that hold items of `kind`. A work area may go while it is listed.
    func candidates(of kind: ItemKind) -> [ItemName] {
        func children(_ parent: String) -> [String] {
            let names = (try? Directory(root.appending(parent)).names()) ?? []
            return names.map { parent + "/" + String(decoding: $0, as: UTF8.self) }
        }
        let directories =
            kind == .context
            ? children("run") + Self.byDigest
            : [Self.clones] + children(Self.callers).map { $0 + "/" + Self.clones }
        return directories.flatMap(children).map { ItemName(kind, $0) }
    }

    static func isName(_ item: ItemName) -> Bool {
        let last = item.text.split(separator: "/").last ?? ""
        if byDigest.contains(where: { item.text == "\($0)/\(last)" }) { return BlobDigest(hex: last) != nil }
        if item.kind == .context { return last.hasPrefix(contextPrefix + "-") }
        return last.count == 36 && last.drop(while: \.isHexDigit) == ".git"
    }
}
