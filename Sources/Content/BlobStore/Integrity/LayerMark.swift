// The file beside a layer's record whose time says until when the layer's files are known to be right.
import SystemPackage

/// It is a file of its own, since releases up to 30c0890b reject a record with a line that they do not know. Layers of those
/// releases have none (`LayerRepair`). It is empty unless the layer has a list of implied directories, which could otherwise
/// be lost unnoticed.
struct LayerMark {
    private static let name = "exact"

    private let folder: FilePath
    private var path: FilePath { folder.appending(Self.name) }
    private var hasImplied: Bool { Disk.status(of: LayerFolder.impliedName, in: folder) != nil }

    init(in folder: FilePath) { self.folder = folder }

    var exists: Bool { Disk.status(of: Self.name, in: folder) != nil }

    /// For a folder that has none, after its last file.
    func write() throws { try Disk.write(hasImplied ? Array(LayerFolder.impliedName.utf8) : [], to: path) }

    /// The same for files that nobody has compared with the layer: the next `LayerCheck` does.
    func writeOutdated() throws {
        try write()
        try Disk.resetTime(of: path)
    }

    /// After weft itself has changed ctimes.
    func renew() { Disk.noteUse(path) }

    /// Whether nothing has changed since the mark was written.
    func covers(_ files: FilePath) -> Bool {
        (Disk.size(path) == 0 || hasImplied) && StoredTree.isUnchanged(files, since: path)
    }

    /// Renews the mark if `isRight` gives true, with the time at which that began: a change meanwhile stays visible.
    func renew(in work: WorkArea, if isRight: () throws -> Bool) throws -> Bool {
        let draft = work.temporaryPath("mark")
        defer { try? Disk.remove(draft) }
        try Disk.write(hasImplied ? Array(LayerFolder.impliedName.utf8) : [], to: draft)
        guard try isRight() else { return false }
        try Disk.rename(draft, to: path)
        return true
    }
}
