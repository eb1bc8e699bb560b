// Makes a directory equal to a listing, with as few bytes from the listing's source as possible.
import Digests
package import Layers
package import Linux

// Safety: bytes are hashed and written within one call.

/// An update first collects all content in a staging directory and verifies it against its hash. Only `apply` touches
/// the target, so a transfer that fails leaves the target as it was.
package final class TreeUpdate {
    private struct Incoming {
        let index: Int
        let file: OpenFile
        var offset: Int64 = 0
    }

    private let difference: TreeDifference
    private let staging: Directory
    /// Regular files that are not staged yet, ascending.
    private var wanted: ArraySlice<Int>
    private var incoming: Incoming?
    private var hasher = Hasher(.sha256)

    private var listing: TreeListing { difference.new }

    /// - Parameters:
    ///   - current: of the target; nil for an empty one.
    ///   - staging: an empty directory on the target's file system.
    package init(to listing: TreeListing, from current: TreeListing?, staging: Directory) {
        let difference = TreeDifference(old: current, new: listing)
        self.difference = difference
        self.staging = staging
        wanted = listing.entries.indices.filter { !difference.isKept($0) && listing.size(of: $0) > 0 }[...]
    }

    /// Stages the wanted files whose content the target has under any name.
    package func reuseFiles(ofTarget root: Directory) throws {
        var places: [BlobDigest: Int] = [:]
        for (index, entry) in difference.old.entries.enumerated() {
            if case .regular(_, let content) = entry.kind { places[content] = index }
        }
        let tree = TreeHandles(difference.old, at: root)
        try stage { index in
            guard case .regular(_, let content) = listing.entries[index].kind else { return nil }
            return try places[content].flatMap(tree.file)
        }
    }

    /// - Parameter find: gives a file that may have the entry's content.
    private func stage(_ find: (Int) throws -> OpenFile?) throws {
        let buffer = FileBuffer()
        wanted = try wanted.filter { index in
            guard let file = try find(index) else { return true }
            let (size, content) = try buffer.hash(file, copyingTo: try staging.makeFile(Self.stagedName(index)))
            if listing.entries[index].kind == .regular(size: size, content: content) { return false }
            try staging.remove(Self.stagedName(index))
            return true
        }[...]
    }

    /// The files that are still wanted, for a `ContentReader`.
    package var request: [UInt8] { ContentReader.request(for: wanted) }

    package var wantedBytes: Int64 { wanted.reduce(0) { $0 &+ listing.size(of: $1) } }

    /// Takes the next bytes of the `ContentReader`.
    package func take(_ piece: ArraySlice<UInt8>) throws {
        var rest = piece
        while !rest.isEmpty {
            var current = try incoming.take() ?? beginFile()
            let size = listing.size(of: current.index)
            let part = rest.prefix(Int(min(size - current.offset, Int64(rest.count))))
            try unsafe part.withUnsafeBytes { bytes in
                unsafe hasher.update(bytes)
                try unsafe current.file.write(bytes, at: current.offset)
            }
            rest = rest.dropFirst(part.count)
            current.offset = current.offset + Int64(part.count)
            if current.offset < size {
                incoming = current
            } else if listing.entries[current.index].kind
                != .regular(size: size, content: BlobDigest(finishing: &hasher))
            {
                throw MirrorError("a file does not match its hash")
            }
        }
    }

    package func wants(anyOf pack: ContentPack) -> Bool {
        !Set(pack.items).isDisjoint(with: wanted.compactMap(listing.item))
    }

    /// Stages the wanted files whose contents the pack has. After an error the update is unusable.
    package func take(_ pack: ContentPack, from stream: ByteSource) throws {
        let before = wanted
        var open = Dictionary(before.map { (listing.item($0), $0) }) { first, _ in first }
        var staged: [ContentPack.Item?: Int] = [:]
        for item in pack.items {
            let index = open.removeValue(forKey: item)
            if let index {
                wanted = [index]
                staged[item] = index
            }
            var left = item.size
            while left > 0 {
                try Task.checkCancellation()
                let piece = try stream.next(atMost: Int(min(left, Int64(ContentReader.pieceBytes))))
                guard !piece.isEmpty else { throw MirrorError("a pack of files ends early") }
                if index != nil { try take(piece[...]) }
                left -= Int64(piece.count)
            }
        }
        wanted = before.filter { staged[listing.item($0)] != $0 }[...]
        try stage { index in try staged[listing.item(index)].map { try staging.openFile(Self.stagedName($0)) } }
    }

    private func beginFile() throws -> Incoming {
        guard let index = wanted.popFirst() else { throw MirrorError("more was sent than was requested") }
        hasher.restart()
        return Incoming(index: index, file: try staging.makeFile(Self.stagedName(index)))
    }

    /// The time of the listing's root, which a staging directory inside the target disturbs.
    package var rootTime: FileTime { listing.entries[0].modified }

    package var isComplete: Bool { wanted.isEmpty && incoming == nil }

    /// Changes the target, which nothing else may use. After a failure it is neither the old tree nor the new one.
    ///
    /// - Parameter index: that of the target's scan; the new files are added.
    package func apply(to target: Directory, index: inout ContentIndex) throws {
        guard isComplete else { throw MirrorError("the transfer ended early") }
        var writer = TreeWriter(difference, at: target, staging: staging)
        try writer.run(&index)
    }

    static func stagedName(_ index: Int) -> [UInt8] { Array(String(index).utf8) }
}
