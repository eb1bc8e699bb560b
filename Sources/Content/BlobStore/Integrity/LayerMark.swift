// Records until when the files of a layer are known to be intact.
import Glibc
import Linux
import SystemPackage

/// The mark is a file beside the layer's record. It holds `SECONDS NANOSECONDS` of the file system's clock, and `implied`
/// if the layer has that list, which could otherwise be lost unnoticed. A missing or damaged mark covers no file.
struct LayerMark {
    static let name = "exact"
    private static let bytesMax = 64

    private let folder: FilePath
    private var path: FilePath { folder.appending(Self.name) }
    private var hasImplied: Bool { Disk.status(of: ImpliedDirectories.fileName, in: folder) != nil }

    init(in folder: FilePath) { self.folder = folder }

    /// Writes the first mark of a directory. Call it after the last file is written.
    func write() throws { try write(to: path) }

    private func write(to path: FilePath, time: FileTime? = nil) throws {
        let file = try Disk.create(path)
        defer { try? file.close() }
        let made = try Disk.status(file, path).st_ctim
        let time = time ?? FileTime(seconds: Int64(made.tv_sec), nanoseconds: Int64(made.tv_nsec))
        let text = "\(time.seconds) \(time.nanoseconds)" + (hasImplied ? " " + ImpliedDirectories.fileName : "")
        do { try file.writeAll(text.utf8) } catch { throw StoreError(error, "write", path) }
    }

    /// Whether nothing has changed since the mark was written.
    func covers(_ files: FilePath) -> Bool {
        guard let bytes = try? Disk.read(path, atMost: Self.bytesMax) else { return false }
        let words = String(decoding: bytes, as: UTF8.self).split(separator: " ")
        guard words.count >= 2, let seconds = Int64(words[0]), let nanoseconds = Int64(words[1]) else { return false }
        let limit = FileTime(seconds: seconds, nanoseconds: nanoseconds)
        guard
            words.count == 2
                || StoredTree.status(folder.appending(ImpliedDirectories.fileName)).map({ $0.changed <= limit }) == true
        else { return false }
        return TreeChanges(of: files, after: limit).isEmpty
    }

    /// Renews the mark if `isRight` gives true, by default with the time at which that began, so that a change
    /// meanwhile stays visible.
    @discardableResult
    func renew(in work: WorkArea, at time: FileTime? = nil, if isRight: () throws -> Bool = { true }) throws -> Bool {
        let draft = work.temporaryPath("mark")
        defer { try? Disk.remove(draft) }
        try write(to: draft, time: time)
        guard try isRight() else { return false }
        try Disk.rename(draft, to: path)
        return true
    }
}
