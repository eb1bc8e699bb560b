// The files of a layer as its archive describes them, to compare two layers without unpacking them.
import Digests
import Linux

// Safety: a piece of a file is hashed within the call that gives it.

/// For layers that weft wrote: those have no sparse files, and name each path once.
package struct LayerListing {
    private enum Kind: Equatable {
        case directory(isOpaque: Bool)
        case regular(size: Int64, BlobDigest)
        case symbolicLink([UInt8])
        case character(DeviceNumber)
        case block(DeviceNumber)
        case fifo, whiteout
    }

    private struct File {
        var kind: Kind
        let permissions: UInt32
        let owner: String
        let attributes: Set<ExtendedAttribute>
    }

    /// By the names of their paths.
    private var files: [[[UInt8]]: File] = [:]

    /// Reads tar, plain or in gzip or zstd.
    package init(_ source: ByteSource, limits: LayerLimits = .standard, checkpoint: Checkpoint = {}) throws {
        let reader = try TarReader(
            Compression.undone(source, allowed: Compression.ofLayers, limits: limits), limits: limits)
        while let entry = try reader.next() {
            try checkpoint()
            guard files.count < limits.entries else {
                throw LayerError.exceeded(
                    limit: "the number of entries", allowed: limits.entries, entry: PathText.printable(entry.path))
            }
            // The top is the image's root: what made it says nothing.
            guard let names = EntryPath.names(entry.path), let name = names.last else { continue }
            let parent = Array(names.dropLast())
            if name == WhiteoutName.opaque {
                files[parent]?.kind = .directory(isOpaque: true)
            } else if name.starts(with: WhiteoutName.prefix) {
                files[parent + [Array(name.dropFirst(WhiteoutName.prefix.count))]] = File(
                    kind: .whiteout, permissions: 0, owner: "0:0", attributes: [])
            } else {
                files[names] = try file(entry, reader)
            }
        }
    }

    private func file(_ entry: TarEntry, _ reader: TarReader) throws -> File? {
        let kind: Kind
        switch entry.kind {
        case .hardLink(let target): return EntryPath.names(target).flatMap { files[$0] }
        case .directory: kind = .directory(isOpaque: false)
        case .fifo: kind = .fifo
        case .symbolicLink(let target): kind = .symbolicLink(target)
        case .character(let device): kind = .character(device)
        case .block(let device): kind = .block(device)
        case .regular:
            var hasher = Hasher(.sha256)
            try unsafe reader.forEachPiece { bytes, _ in unsafe hasher.update(bytes) }
            kind = .regular(size: entry.size, BlobDigest(finishing: hasher))
        }
        return File(
            kind: kind, permissions: entry.permissions, owner: "\(entry.owner):\(entry.group)",
            attributes: Set(entry.attributes))
    }

    /// Times are set aside. What is in a directory that only one layer has is not listed.
    package func differences(from second: LayerListing) -> LayerDifferences {
        var differences = LayerDifferences()
        var skipped: [[UInt8]]?
        let paths = Set(files.keys).union(second.files.keys)
        for names in paths.sorted(by: { $0.lexicographicallyPrecedes($1) { $0.precedes($1) } }) {
            if let skipped, names.starts(with: skipped) { continue }
            var path = EntryPath.joined(names)
            let one = files[names]
            let other = second.files[names]
            if case (.directory?, .directory?) = (one?.kind, other?.kind) {
                path.append(Directory.slash)
            } else {
                skipped = names
            }
            for aspect in Self.aspects(one, other) { differences.add(FileDifference(PathText.printable(path), aspect)) }
        }
        return differences
    }

    private static func aspects(_ one: File?, _ other: File?) -> [FileDifference.Aspect] {
        guard let one else { return [.onlySecond] }
        guard let other else { return [.onlyFirst] }
        var found: [FileDifference.Aspect] = []
        if one.permissions != other.permissions { found.append(.permissions(one.permissions, other.permissions)) }
        if one.owner != other.owner { found.append(.owner(one.owner, other.owner)) }
        if one.attributes != other.attributes { found.append(.attributes) }
        guard one.kind != other.kind else { return found }
        switch (one.kind, other.kind) {
        case (.directory, .directory): return found + [.hidesLower]
        case (.regular(let size, _), .regular(let otherSize, _)):
            return found + [size == otherSize ? .digest : .size(size, otherSize)]
        case (.symbolicLink(let target), .symbolicLink(let otherTarget)):
            return found + [.link(to: PathText.printable(target), PathText.printable(otherTarget))]
        case (.character, .character), (.block, .block): return found + [.device]
        default: return [.kind]
        }
    }
}
