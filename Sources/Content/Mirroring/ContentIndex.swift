// Caches the hashes of a tree's files, so that a scan reads only the files that changed.
import Digests
import Linux
package import SystemPackage
import Wire

/// The index recognizes a file by its inode and ctime. Size and mtime would not be enough, because build tools and
/// archives give different contents the same ones.
package struct ContentIndex: Sendable {
    struct Record: Sendable {
        let changed: FileTime
        let content: BlobDigest
        let hasAttributes: Bool
    }

    private static let bytesMax = TreeListing.entriesMax * 64

    private var records: [UInt64: Record] = [:]

    package init() {}

    /// Empty when the file is missing or damaged.
    ///
    /// As in git's index, a file whose ctime is not before the index's mtime may have changed again in the same tick of the
    /// clock, and is left out.
    package init(at path: FilePath) {
        guard let file = try? Handle.open(path: path.string), let written = try? Kernel.status(of: file).modified,
            let bytes = try? Kernel.readAll(file, limit: Self.bytesMax), bytes.count >= 32,
            BlobDigest(rawBytes: bytes.suffix(32)) == BlobDigest(of: bytes.dropLast(32))
        else { return }
        var reader = ByteReader(bytes.dropLast(32), varints: .canonical)
        while let inode = try? reader.varint(),
            let record = try? Record(
                changed: reader.time(), content: reader.digest(), hasAttributes: reader.byte() == 1)
        {
            if record.changed < written { records[inode] = record }
        }
    }

    /// Nothing may have written to the tree since it was scanned.
    package func write(to path: FilePath) throws {
        var bytes: [UInt8] = []
        for (inode, record) in records {
            bytes.append(varint: inode)
            bytes.append(time: record.changed)
            bytes += record.content.rawBytes
            bytes.append(record.hasAttributes ? 1 : 0)
        }
        // The checksum shows a write that was cut short.
        try? Kernel.remove(try FileName(path.string), at: Kernel.workingDirectory)
        try Kernel.writeFile(try FileName(path.string), bytes + BlobDigest(of: bytes).rawBytes, mode: 0o600)
    }

    func record(of status: FileStatus) -> Record? {
        records[status.identity.inode].flatMap { $0.changed == status.changed ? $0 : nil }
    }

    mutating func add(_ status: FileStatus, content: BlobDigest, hasAttributes: Bool) {
        records[status.identity.inode] = Record(changed: status.changed, content: content, hasAttributes: hasAttributes)
    }
}
