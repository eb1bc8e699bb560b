// Maps the items of a store to their paths.
import Digests
import Glibc
import Linux
import SystemPackage

/// This also decides which names are items at all. A name that weft would not give has no path, so no cleaner touches
/// it.
struct StorePlaces: Sendable {
    let root: FilePath

    var trash: FilePath { root.appending("trash") }
    /// A cleaner holds this lock for its whole run.
    var cleaningLock: FilePath { root.appending(".cleanup.lock") }

    func folder(of kind: ItemKind) -> FilePath? {
        switch kind {
        case .layer, .flattened: root.appending("layers")
        case .blob: root.appending("blobs").appending("sha256")
        case .partial: root.appending("partial")
        case .cache: root.appending("caches")
        case .context, .clone: root
        case .step, .memory, .image: nil
        }
    }

    /// Returns nil for an item that is not a file or directory of the store itself.
    func path(of item: ItemName) -> FilePath? {
        guard Self.isName(item) else { return nil }
        return folder(of: item.kind)?.appending(item.text)
    }

    /// Returns nil if the item is absent, or if something of another type has its name.
    func status(of item: ItemName) -> stat? {
        guard Self.isName(item), let folder = folder(of: item.kind), let status = Disk.status(of: item.text, in: folder)
        else { return nil }
        switch item.kind {
        case .blob, .partial: return Disk.isRegular(status) ? status : nil
        case .context: return Disk.isRegular(status) || Disk.isDirectory(status) ? status : nil
        default: return Disk.isDirectory(status) ? status : nil
        }
    }

    /// Passes the names in the directories of `kind` to `body`, about a thousand at a time.
    func list(_ kind: ItemKind, _ body: ([ItemName]) throws -> Void) throws {
        guard let folder = folder(of: kind) else { return }
        let reader = DirectoryReader(bufferBytes: 128 << 10)
        for prefix in folder == root ? InputCopies.directories(of: kind, in: root).map({ $0 + "/" }) : [""] {
            // A directory may be absent, and a work area may go while it is listed.
            guard let directory = try? Kernel.openDirectory(FileName("\(folder)/\(prefix).")) else { continue }
            while let entries = try? reader.next(in: directory) {
                try body(
                    entries.map { ItemName(kind, prefix + String(decoding: $0.name, as: UTF8.self)) }.filter(
                        Self.isName))
            }
        }
    }

    /// The file whose time changes with a directory's contents.
    func marker(of item: ItemName) -> FilePath? {
        guard let path = path(of: item) else { return nil }
        switch item.kind {
        case .layer: return path.appending(LayerDirectory.recordName)
        case .flattened: return path.appending(FlatLayers.bootName)
        case .cache: return FilePath(path.string + ".lock")
        default: return path
        }
    }

    /// Whether weft gives such names. Nothing with another name is deleted.
    static func isName(_ item: ItemName) -> Bool {
        switch item.kind {
        case .layer, .blob, .partial: BlobDigest(hex: item.text) != nil
        case .flattened: isFlat(item.text)
        case .cache: isCache(item.text)
        case .context, .clone: InputCopies.isName(item)
        case .step, .memory, .image: false
        }
    }

    private static func isFlat(_ text: String) -> Bool {
        guard text.hasPrefix(FlatLayers.prefix) else { return false }
        return BlobDigest(hex: text.dropFirst(FlatLayers.prefix.utf8.count)) != nil
    }

    /// A cache's name is the digest of its ID, with or without `-NUMBER` (`CacheMountDirectory`).
    private static func isCache(_ text: String) -> Bool {
        let parts = text.split(separator: "-", omittingEmptySubsequences: false)
        guard parts.count <= 2, let first = parts.first, BlobDigest(hex: first) != nil else { return false }
        return parts.count == 1 || Int(parts[1]).map { "\($0)" == parts[1] && $0 >= 0 } ?? false
    }
}
