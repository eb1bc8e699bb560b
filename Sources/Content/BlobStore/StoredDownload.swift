// Caches the last file that a URL returned, until it is evicted.

package import Digests
import Glibc
import Linux
package import SystemPackage

/// Builds get hard links to the cached file, which they only read. The URL may hold a password, so only its hash is
/// stored.
package struct StoredDownload: Sendable {
    static let directoryName = "downloads"
    private static let recordName = "record"
    private static let record = SealedRecord(kind: "download", version: 1, bytesMax: 16 << 10) { _ in }

    private let work: WorkArea
    private let path: FilePath
    private let name: ItemName
    private let events: EventLog

    package init(of url: String, in store: Store) {
        work = store.work
        events = store.events
        name = ItemName(.context, Self.directoryName + "/" + BlobDigest(of: Array(url.utf8)).hex)
        path = store.root.appending(name.text)
    }

    /// Links the file to `target`, and gives what was kept with it. Nil when there is none.
    ///
    /// The digest can name a step as it is. The file is not synced, and each link changes its ctime: ask `isIntact` before
    /// reading it.
    package func take(as target: FilePath) -> (digest: BlobDigest, size: Int64, notes: [String])? {
        let lines = (Self.record.read(path.appending(Self.recordName)) ?? []).split(
            separator: 0, omittingEmptySubsequences: false
        )
        .map { String(decoding: $0, as: UTF8.self) }
        guard let digest = lines.first.flatMap({ BlobDigest($0) }),
            (try? Self.link(path.appending(digest.hex), to: target)) != nil,
            let size = Disk.size(target)
        else { return nil }
        events.note(.used, [name])
        return (digest, size, Array(lines[1...]))
    }

    package static func isIntact(_ path: FilePath, digest: BlobDigest) -> Bool {
        guard let file = try? FileDescriptor.open(path, .readOnly, options: .closeOnExec) else { return false }
        defer { try? file.close() }
        return (try? BlobDirectory.digest(of: 0..<Int64.max, in: file, path)) == digest
    }

    /// - Parameter notes: without zero bytes.
    package func keep(_ file: FilePath, digest: BlobDigest, notes: [String]) throws {
        let draft = work.temporaryPath("download")
        defer { try? TreeRemoval.remove(draft) }
        for directory in [draft, path.removingLastComponent()] { try Disk.makeDirectory(directory) }
        try Self.link(file, to: draft.appending(digest.hex))
        let text = ([digest.description] + notes).joined(separator: "\0")
        try Disk.write(Self.record.sealed(Array(text.utf8)), to: draft.appending(Self.recordName))
        remove()
        _ = try Disk.placeDirectory(draft, at: path)
        events.note(.changed, [name])
    }

    package func remove() {
        try? TreeRemoval.remove(path)
        events.note(.changed, [name])
    }

    private static func link(_ file: FilePath, to target: FilePath) throws {
        try Kernel.link(
            FileName(file.string), at: Kernel.workingDirectory, to: FileName(target.string),
            newAt: Kernel.workingDirectory)
    }
}
