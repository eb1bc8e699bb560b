// The encoding of a `LayerList`: segments that similar lists share, and the times apart from them.

package import Digests
import Linux
import Wire

/// An entry is its depth, its name with the length in front, a byte for its kind, 32 bytes for a content, and its permissions,
/// user and group. A time is the difference from the one before. Numbers are varints.
extension LayerList {
    private struct Malformed: Error {}

    /// A segment ends after one path in so many. The path alone decides, so an edit changes only its own segment.
    private static let usualSegmentEntries: UInt64 = 128

    /// The entries without their times.
    package var segments: [[UInt8]] {
        var segments = [[UInt8]]()
        var bytes = [UInt8]()
        for entry in entries {
            bytes.append(varint: UInt64(entry.depth))
            bytes.append(lengthPrefixed: entry.name)
            switch entry.kind {
            case .directory: bytes.append(0)
            case .file: bytes.append(1)
            case .link: bytes.append(2)
            }
            if let content = entry.content { bytes += content.rawBytes }
            bytes.append(varint: UInt64(entry.permissions))
            bytes.append(varint: UInt64(entry.owner.uid))
            bytes.append(varint: UInt64(entry.owner.gid))
            guard Mixing.hash(entry.path).isMultiple(of: Self.usualSegmentEntries) else { continue }
            segments.append(bytes)
            bytes = []
        }
        return bytes.isEmpty ? segments : segments + [bytes]
    }

    package var times: [UInt8] {
        var bytes = [UInt8]()
        var last = Int64(0)
        for entry in entries {
            bytes.append(varint: (entry.seconds &- last).zigzag)
            last = entry.seconds
        }
        return bytes
    }

    /// Nil unless the bytes are those of a valid list.
    ///
    /// - Parameter segments: joined.
    package init?(segments: ArraySlice<UInt8>, times: ArraySlice<UInt8>) {
        var reader = ByteReader(segments, varints: .canonical)
        var clock = ByteReader(times, varints: .canonical)
        var entries = [Entry]()
        var prefixes = [[UInt8]()]
        var seconds = Int64(0)
        var pathBytes = 0
        while !reader.isAtEnd {
            guard pathBytes <= Self.pathBytesMax, let fields = try? Self.fields(from: &reader),
                fields.depth < prefixes.count,
                let step = try? clock.varint(), entries.count < LayerLimits.standard.entries,
                prefixes[fields.depth].count <= LayerLimits.standard.pathBytes, !fields.name.contains(Directory.slash)
            else { return nil }
            seconds &+= Int64(zigzag: step)
            let entry = Entry(
                path: prefixes[fields.depth] + fields.name, kind: fields.kind, permissions: fields.permissions,
                owner: fields.owner, seconds: seconds)
            prefixes.removeLast(prefixes.count - fields.depth - 1)
            if entry.kind == .directory { prefixes.append(entry.archivePath) }
            entries.append(entry)
            pathBytes += entry.path.count
        }
        guard clock.isAtEnd else { return nil }
        self.init(sorted: entries)
    }

    /// The whole list in one piece, for another node: the segments with their length in front, and then the times.
    package var encoded: [UInt8] {
        var bytes: [UInt8] = []
        bytes.append(lengthPrefixed: Array(segments.joined()))
        return bytes + times
    }

    package init?(encoded bytes: [UInt8]) {
        var reader = ByteReader(bytes[...], varints: .canonical)
        guard let segments = try? reader.lengthPrefixed() else { return nil }
        self.init(segments: bytes[segments], times: bytes[segments.upperBound...])
    }

    /// The contents that one segment names, as far as it can be read.
    package static func contents(ofSegment bytes: [UInt8]) -> [BlobDigest] {
        var reader = ByteReader(bytes[...], varints: .canonical)
        var contents = [BlobDigest]()
        while let fields = try? fields(from: &reader) {
            switch fields.kind {
            case .directory: break
            case .file(let digest), .link(let digest): contents.append(digest)
            }
        }
        return contents
    }

    private static func fields(from reader: inout ByteReader) throws -> (
        depth: Int, name: ArraySlice<UInt8>, kind: Entry.Kind, permissions: UInt32, owner: FileOwner
    ) {
        func number() throws -> UInt32 {
            guard let number = UInt32(exactly: try reader.varint()) else { throw Malformed() }
            return number
        }
        let depth = Int(try number())
        let name = try reader.lengthPrefixed()
        let code = try reader.byte()
        var kind = Entry.Kind.directory
        if code != 0 {
            let range = try reader.range(count: 32)
            guard code <= 2, let digest = BlobDigest(rawBytes: reader[range]) else { throw Malformed() }
            kind = code == 1 ? .file(digest) : .link(digest)
        }
        let permissions = try number()
        let owner = FileOwner(uid: try number(), gid: try number())
        return (depth, reader[name], kind, permissions, owner)
    }
}
