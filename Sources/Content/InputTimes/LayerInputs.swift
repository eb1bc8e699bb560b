// Lists the files of one layer or bind mount, with a hash of each.
import Digests
package import Layers
import Linux
import Mirroring
import Wire

/// The list has each directory before its entries, and includes the whiteouts that hide files of lower layers.
package struct LayerInputs: Equatable, Sendable {
    package private(set) var files: [InputFile] = []

    package init(files: [InputFile]) { self.files = files }

    package init(_ list: LayerList) {
        files = list.entries.map { entry in
            let kind: InputFile.Kind =
                switch entry.kind {
                case .directory: .directory
                case .file: .file
                case .link: .symbolicLink
                }
            return InputFile(
                path: entry.path, kind: kind, digest: entry.content, permissions: entry.permissions,
                modified: FileTime(seconds: entry.seconds))
        }
    }

    /// - Parameter part: only this relative path is read, with what is below it and the directories above it.
    package init(reading layer: Directory, within part: [UInt8] = []) throws {
        let buffer = FileBuffer()
        try TreeWalk.run(layer) { entry in
            guard entry.path.isWithin(part) || part.isWithin(entry.path) else { return false }
            let status = entry.status
            var file = InputFile(
                path: entry.path, kind: try Self.kind(of: entry), digest: try Self.digest(of: entry, buffer),
                permissions: status.permissions, modified: status.modified)
            if status.linkCount > 1, !file.isDirectory { file.inode = status.identity.inode }
            files.append(file)
            return true
        }
    }

    private static func kind(of entry: TreeWalk.Entry) throws -> InputFile.Kind {
        switch entry.status.kind {
        case .directory: try entry.parent.child(entry.name).file().isOpaque ? .opaqueDirectory : .directory
        case .symbolicLink: .symbolicLink
        case .regular, .character, .block, .fifo, .socket: entry.status.isWhiteout ? .whiteout : .file
        }
    }

    private static func digest(of entry: TreeWalk.Entry, _ buffer: FileBuffer) throws -> BlobDigest? {
        switch entry.status.kind {
        case .regular: try buffer.hash(entry.parent.openFile(entry.name)).content
        case .symbolicLink:
            BlobDigest(of: try entry.parent.target(ofLink: entry.name, atMost: LayerLimits.standard.pathBytes))
        case .directory, .character, .block, .fifo, .socket: nil
        }
    }
}

/// Each file is encoded as its path with the length in front, its kind, and varints.
extension LayerInputs {
    package var encoded: [UInt8] {
        var bytes: [UInt8] = []
        for file in files {
            bytes.append(lengthPrefixed: file.path)
            bytes.append(file.kind.rawValue)
            bytes.append(varint: file.content)
            bytes.append(time: file.modified)
            bytes.append(varint: file.inode)
        }
        return bytes
    }

    package init(encoded bytes: [UInt8]) throws {
        var reader = ByteReader(bytes[...], varints: .canonical)
        while !reader.isAtEnd {
            var file = InputFile(
                path: try reader.bytes(), kind: InputFile.Kind(rawValue: try reader.byte()) ?? .file,
                content: try reader.varint(), modified: try reader.time())
            file.inode = try reader.varint()
            files.append(file)
        }
    }
}
