// The last file that a URL gave, kept in the store until it is evicted.

package import Digests
import Glibc
import Linux
package import SystemPackage

/// Builds get hard links to the file, which they only read. The URL may hold a password, so only its hash is stored.
package struct StoredDownload: Sendable {
    static let directoryName = "downloads"
    private static let recordName = "record"
    private static let record = SealedRecord(kind: "download", version: 1, bytesMax: 16 << 10) { _ in }

    private let work: WorkArea
    private let path: FilePath

    package init(of url: String, in store: Store) {
        (work, path) = (
            store.work, store.root.appending(Self.directoryName).appending(BlobDigest(of: Array(url.utf8)).hex)
        )
    }

    /// Links the file to `target`, and gives what was kept with it. Nil when there is none, or it is damaged.
    package func take(as target: FilePath) -> (digest: BlobDigest, size: Int64, notes: [String])? {
        let lines = (Self.record.read(path.appending(Self.recordName)) ?? []).split(
            separator: 0, omittingEmptySubsequences: false
        )
        .map { String(decoding: $0, as: UTF8.self) }
        guard lines.count >= 2, let digest = BlobDigest(lines[1]),
            (try? Self.link(path.appending(digest.hex), to: target)) != nil,
            let size = Disk.size(target)
        else { return nil }
        let notes = Array(lines[2...])
        if lines[0] != Self.stamp(of: target) {
            let file = try? FileDescriptor.open(target, .readOnly, options: .closeOnExec)
            defer { try? file?.close() }
            guard let file, (try? BlobFolder.digest(of: 0..<size, in: file, target)) == digest else { return nil }
            try? keep(target, digest: digest, notes: notes)
        }
        Disk.noteUse(path)
        return (digest, size, notes)
    }

    /// - Parameter notes: without zero bytes.
    package func keep(_ file: FilePath, digest: BlobDigest, notes: [String]) throws {
        let draft = work.temporaryPath("download")
        defer { try? TreeRemoval.remove(draft) }
        for directory in [draft, path.removingLastComponent()] { try Disk.makeDirectory(directory) }
        try Self.link(file, to: draft.appending(digest.hex))
        let text = ([Self.stamp(of: file), digest.description] + notes).joined(separator: "\0")
        try Disk.write(Self.record.sealed(Array(text.utf8)), to: draft.appending(Self.recordName))
        remove()
        _ = try Disk.placeDirectory(draft, at: path)
    }

    package func remove() { try? TreeRemoval.remove(path) }

    /// The file is hashed again when this changes: after a boot, as it is not synced, and after a write. The ctime is of no
    /// use, since each new link changes it.
    private static func stamp(of file: FilePath) -> String {
        let status = Disk.status(file).map { "\($0.st_size) \($0.st_mtim.tv_sec) \($0.st_mtim.tv_nsec)" }
        return "\(Boot.current) \(status ?? "")"
    }

    private static func link(_ file: FilePath, to target: FilePath) throws {
        try Kernel.link(
            FileName(file.string), at: Kernel.workingDirectory, to: FileName(target.string),
            newAt: Kernel.workingDirectory)
    }
}
