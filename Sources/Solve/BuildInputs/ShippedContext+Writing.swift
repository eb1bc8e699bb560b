// Writes a context that is given as a list of entries, on the client or on a node.
import Digests
import Fetching
package import FileTrees
import Git
import GoCompat
package import Stages
package import SystemPackage

extension ShippedContext {
    /// `directory` is created.
    ///
    /// - Parameter contents: is asked for each entry's `treeFile`.
    package func write(from contents: some FileContents, into directory: FilePath) throws {
        let (files, now) = (try entries.map { try $0.treeFile() }, CheckoutTimes.now)
        let written = zip(entries, files).map { entry, file in
            let seconds = CheckoutTimes.past(entry.modified ?? now, now: now)
            var written = Materialiser.Entry(path: entry.path, kind: file.kind, seconds: seconds)
            if entry.kind == .fifo { written.kind = .fifo }
            written.mode = entry.permissions ?? written.mode
            return written
        }
        let times = folders.map { ($0.path, CheckoutTimes.past($0.modified, now: now)) }
        // Only folders with permissions are in the name, so no other may hide one.
        let modes = folders.compactMap { folder in folder.permissions.map { (folder.path, $0) } }
        try Materialiser.write(
            files, as: written, from: contents, into: directory, folders: Dictionary(times) { first, _ in first },
            folderModes: Dictionary(modes) { first, _ in first })
    }
}

extension ContextEntry {
    /// With its digest as the id.
    func treeFile() throws -> TreeFile {
        guard let id = ObjectID(digest.hex) else { throw BuildingError("\(GoPath.text(path)) has no digest") }
        let fileKind: FileKind =
            switch kind {
            case .file, .fifo: .file
            case .executable: .executable
            case .link: .link
            }
        return TreeFile(path: path, kind: fileKind, id: id, source: 0)
    }
}
