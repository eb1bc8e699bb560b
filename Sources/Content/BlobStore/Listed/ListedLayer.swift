// Reads a layer that is stored as a list of files whose contents are blobs (StoreInternals.md#copied-files).

package import Digests
import Glibc
package import Layers
import Linux
import SystemPackage
import Wire

/// A listed layer's directory has `list` in place of `fs`. That file has the digests of the list's segments, with
/// their length in front, and then the times. Nothing is synced, and every reader verifies what it reads.
package struct ListedLayer {
    private static let fileName = "list"
    private static let record = SealedRecord(kind: "list", version: 1, bytesMax: 1 << 30) { _ in }

    private let diffID: BlobDigest
    private let layers: LayerDirectory
    private var folder: FilePath { layers.folder(of: diffID) }
    private var path: FilePath { folder.appending(Self.fileName) }

    /// Nil for any other layer, and for an absent one.
    package init?(_ diffID: BlobDigest, in layers: LayerDirectory) {
        guard Disk.status(of: diffID.hex + "/" + Self.fileName, in: layers.path) != nil else { return nil }
        self.diffID = diffID
        self.layers = layers
    }

    static func write(_ segments: [BlobDigest], times: [UInt8], in folder: FilePath) throws {
        var bytes: [UInt8] = []
        bytes.append(lengthPrefixed: segments.flatMap(\.rawBytes))
        try Disk.write(record.sealed(bytes + times), to: folder.appending(fileName))
    }

    private func index() throws -> (segments: [BlobDigest], times: ArraySlice<UInt8>)? {
        guard let bytes = try Self.record.readUnlessFailing(path) else { return nil }
        var reader = ByteReader(bytes[...], varints: .canonical)
        guard let digests = try? reader.lengthPrefixed() else { return nil }
        let segments = stride(from: digests.lowerBound, to: digests.upperBound, by: 32).compactMap {
            BlobDigest(rawBytes: bytes[$0...].prefix(32))
        }
        return (segments, bytes[digests.upperBound...])
    }

    func needs() throws -> [ItemName] { try index()?.segments.map(ListSegments.item) ?? [] }

    /// Throws `absentLayer` if the list is damaged.
    package func list() throws -> LayerList {
        guard let (digests, times) = try index() else { throw discard(nil) }
        var bytes: [UInt8] = []
        let segments = ListSegments(of: layers)
        for digest in digests {
            guard let segment = try segments.read(digest) else { throw discard(nil) }
            bytes += segment
        }
        guard let list = LayerList(segments: bytes[...], times: times) else { throw discard(nil) }
        return list
    }

    /// Makes the layer absent, and removes the contents of `list` that are damaged, so that its step can store them again.
    func discard(_ list: LayerList?) -> StoreError {
        layers.log("the files of the layer \(diffID) in the store are damaged: it will be fetched or built again")
        layers.blobs.removeDamaged(among: list?.contents ?? [])
        try? Disk.remove(path)
        try? LayerRepair(of: diffID, in: layers).setFilesAside()
        return .absentLayer(diffID)
    }

    /// Stores the damaged contents again from the layer's mirror. False if one is still missing.
    func restoreContents(of list: LayerList) throws -> Bool {
        guard let mirror = try lastMirror(.any) else { return false }
        defer { withExtendedLifetime(mirror) {} }
        layers.blobs.removeDamaged(among: list.contents)
        var missing = Set(layers.blobs.missing(of: list.contents))
        let root = try Handle.open(path: mirror.files.string)
        for entry in list.entries {
            guard let digest = entry.content, missing.remove(digest) != nil else { continue }
            let stored = try? layers.blobs.write(expecting: digest) { blob in
                let name = try FileName(bytes: entry.path)
                guard entry.kind == .file(digest) else { return try blob.append(Kernel.linkTarget(name, at: root)) }
                let file = try Kernel.open(name, at: root, flags: O_RDONLY | O_NOFOLLOW)
                while case let chunk = try Kernel.readChunk(file), !chunk.isEmpty { try blob.append(chunk) }
            }
            if stored == nil { return false }
        }
        return true
    }

    /// Throws `absentLayer` if a content that `body` reads is damaged.
    private func reading<Value>(_ list: LayerList, _ body: (ContentFiles) throws -> Value) throws
        -> Value
    {
        do { return try body(ContentFiles(in: layers.blobs.path, verifies: true)) } catch is DamagedContent {
            throw discard(list)
        }
    }

    /// Hashes the layer's tar with these times.
    package func digest(times: LayerTimes, checkpoint: @escaping Checkpoint) throws -> BlobDigest {
        let list = try list()
        return try reading(list) {
            try LayerWriter(times: times, checkpoint: checkpoint).summarize(.listed(list, $0)).diffID
        }
    }

    /// Writes all files into a new directory.
    func write(into directory: FilePath, checkpoint: @escaping Checkpoint) throws {
        try tree(checkpoint).write(into: directory)
    }

    /// A directory with the layer's files, which stays as it is while the result lives.
    func mirror(_ ctimes: MirrorCtimes, checkpoint: @escaping Checkpoint) throws -> TreeMirror {
        if let mirror = try lastMirror(ctimes) { return mirror }
        let mirror = try TreeMirrors(of: layers).open(tree(checkpoint), ofLayer: diffID, ctimes: ctimes)
        try? Disk.replace(mirrorHint, with: Array(mirror.name.hex.utf8), draft: layers.work.temporaryPath("mirror"))
        return mirror
    }

    /// This file names the layer's last mirror, which saves reading the list for each step.
    private var mirrorHint: FilePath { folder.appending("mirror") }

    private func lastMirror(_ ctimes: MirrorCtimes) throws -> TreeMirror? {
        let name = (try? Disk.read(mirrorHint, atMost: 64)).flatMap {
            BlobDigest(hex: String(decoding: $0, as: UTF8.self))
        }
        return try name.flatMap { try TreeMirrors(of: layers).share($0, ofLayer: diffID, ctimes: ctimes) }
    }

    /// A further mirror, in which the files at these paths have other times.
    func mirror(at times: [[UInt8]: FileTime], checkpoint: @escaping Checkpoint) throws -> TreeMirror {
        try TreeMirrors(of: layers).open(tree(checkpoint).retimed(to: times), ofLayer: nil, ctimes: .new)
    }

    private func tree(_ checkpoint: @escaping Checkpoint) throws -> WritableTree {
        let list = try list()
        let manifest = TreeManifest(list)
        return WritableTree(manifest) { indices, directory in
            try Disk.makeDirectory(directory)
            try reading(list) {
                // The manifest has the root after the list's entries.
                try ListWriter(list, reading: $0, checkpoint: checkpoint).write(indices.dropLast(), into: directory)
            }
            let root = try Handle.open(path: directory.string)
            let time = manifest.entries[list.entries.count].modified
            try Kernel.changeMode(of: root, 0o755)
            try Kernel.setTimes(of: root, accessed: time, modified: time)
        }
    }
}

extension TreeManifest {
    /// No layer has an entry for its root, which gets the latest time of the others.
    fileprivate init(_ list: LayerList) {
        let entries = list.entries.map { entry in
            let kind: Entry.Kind =
                switch entry.kind {
                case .directory: .directory
                case .file: .file
                case .link: .link
                }
            return Entry(
                path: entry.path, kind: kind, mode: entry.permissions, owner: entry.owner, seconds: entry.seconds,
                content: entry.content?.rawBytes ?? [])
        }
        let root = Entry(path: [], kind: .directory, mode: 0o755, seconds: list.entries.map(\.seconds).max() ?? 0)
        self.init(entries: entries + [root])
    }
}
