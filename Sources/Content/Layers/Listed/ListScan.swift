// Reads an overlay's upper directory into the entries of a `LayerList`.

import Digests
import Linux
package import SystemPackage

// Safety: the buffer is an array, lent for the length of a call.

/// No content is read before `entries` is called.
package struct ListScan {
    private struct NotListable: Error {}

    /// Of a file that is mostly holes, which a mirror would fill.
    private static let holeBytesMax: Int64 = 64 << 20

    private let root: Directory
    private var found: [(path: [UInt8], status: FileStatus)] = []

    package var entryCount: Int { found.count }
    package var byteCount: Int64 { found.reduce(0) { $0 + ($1.status.kind == .regular ? $1.status.size : 0) } }

    /// For each file, a hash of its path and size.
    package var fileHashes: [UInt64] {
        found.compactMap { $1.kind == .regular ? Mixing.hash($0) &+ UInt64($1.size) : nil }
    }

    /// Nil if the directory has an entry of a kind that no list has.
    package init?(_ path: FilePath) throws {
        root = try Directory(path)
        do { try add(root, prefix: [], depth: 0) } catch is NotListable { return nil }
    }

    private mutating func add(_ directory: Directory, prefix: [UInt8], depth: Int) throws {
        guard depth < LayerList.depthMax else { throw NotListable() }
        for name in try directory.names() {
            guard let status = try directory.status(of: name) else { continue }
            let isPlain = (status.kind == .regular || status.kind == .symbolicLink) && status.linkCount == 1
            guard isPlain || status.kind == .directory, prefix.count + name.count < LayerLimits.standard.pathBytes
            else { throw NotListable() }
            guard status.size - status.storedBytes < max(Self.holeBytesMax, status.storedBytes) else {
                throw NotListable()
            }
            found.append((prefix + name, status))
            guard status.kind == .directory else { continue }
            try add(directory.child(name), prefix: prefix + name + [Directory.slash], depth: depth + 1)
        }
    }

    /// Hashes the contents. Nil if an entry has extended attributes or hides those of lower layers.
    ///
    /// - Parameter noteTarget: gets the target of each link.
    package func entries(checkpoint: Checkpoint, noteTarget: ([UInt8]) -> Void = { _ in }) throws -> [LayerList.Entry]?
    {
        guard try !root.file().isOpaque else { return nil }
        var entries = [LayerList.Entry]()
        var buffer = [UInt8](repeating: 0, count: 256 << 10)
        var hasher = Digests.Hasher(.sha256)
        for (path, status) in found {
            try checkpoint()
            var kind = LayerList.Entry.Kind.directory
            if status.kind == .symbolicLink {
                let target = try root.target(ofLink: path, atMost: LayerLimits.standard.pathBytes)
                noteTarget(target)
                kind = .link(BlobDigest(of: target))
            } else {
                let file = try root.openFile(path)
                guard try file.carriedAttributes().isEmpty, try status.kind == .regular || !file.isOpaque else {
                    return nil
                }
                if status.kind == .regular { kind = .file(try Self.hash(file, &hasher, &buffer, checkpoint)) }
            }
            entries.append(
                LayerList.Entry(
                    path: path, kind: kind, permissions: status.permissions,
                    owner: FileOwner(uid: status.owner, gid: status.group), seconds: status.modified.seconds))
        }
        return entries
    }

    private static func hash(
        _ file: OpenFile, _ hasher: inout Digests.Hasher, _ buffer: inout [UInt8], _ checkpoint: Checkpoint
    ) throws -> BlobDigest {
        hasher.restart()
        try unsafe buffer.withUnsafeMutableBytes { room in
            while case let count = try unsafe file.read(into: room), count > 0 {
                try checkpoint()
                unsafe hasher.update(UnsafeRawBufferPointer(rebasing: room[..<count]))
            }
        }
        return BlobDigest(finishing: &hasher)
    }
}
