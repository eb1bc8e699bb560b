// Describes every entry of a directory tree, with its metadata and the hash of its content.
package import Digests
import Layers
import Linux
import Wire

/// A listing has parents before their children and siblings in byte order, so equal trees have equal listings.
package struct TreeListing: Sendable {
    enum Kind: Equatable, Sendable {
        case directory
        case regular(size: Int64, content: BlobDigest)
        /// Another name of the entry with this index, which comes earlier.
        case hardLink(Int)
        case symbolicLink([UInt8])
        case fifo
        case character(DeviceNumber)
        case block(DeviceNumber)
    }

    struct Entry: Equatable, Sendable {
        /// The index of its directory. The root is entry 0, and has no name.
        let parent: Int
        let name: [UInt8]
        let kind: Kind
        let permissions: UInt32
        let owner: UInt32
        let group: UInt32
        let modified: FileTime
        var attributes: [ExtendedAttribute] = []
    }

    /// A listing is held in memory, at about 200 bytes for an entry.
    package static let entriesMax = 2_000_000
    package static let bytesMax = 512 << 20
    /// Each level holds a descriptor.
    static let depthMax = 256

    /// Throws if a walk may not enter a directory at this depth.
    static func require(depth: Int) throws {
        guard depth < depthMax else { throw MirrorError("it has more than \(depthMax) levels of directories") }
    }

    let entries: [Entry]

    package var digest: BlobDigest { BlobDigest(of: encoded) }

    /// The entries that have further names.
    var linked: Set<Int> {
        Set(entries.compactMap { if case .hardLink(let first) = $0.kind { first } else { nil } })
    }

    /// Of a regular file; 0 for any other entry.
    func size(of index: Int) -> Int64 { if case .regular(let size, _) = entries[index].kind { size } else { 0 } }
}

/// This error reports a tree or a listing that cannot be mirrored. Its description is meant for the user.
package struct MirrorError: Error, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }

    static let malformed = MirrorError("the list of files is malformed")
}

// MARK: Encoding

extension TreeListing {
    package var encoded: [UInt8] {
        var bytes: [UInt8] = []
        for (index, entry) in entries.enumerated() {
            bytes.append(varint: UInt64(index - entry.parent))
            bytes.append(lengthPrefixed: entry.name)
            entry.kind.write(to: &bytes)
            for number in [entry.permissions, entry.owner, entry.group] { bytes.append(varint: UInt64(number)) }
            bytes.append(time: entry.modified)
            bytes.append(varint: UInt64(entry.attributes.count))
            for attribute in entry.attributes {
                bytes.append(lengthPrefixed: attribute.name)
                bytes.append(lengthPrefixed: attribute.value)
            }
        }
        return bytes
    }

    /// Refuses a listing with a name that could lead out of the tree.
    package init(encoded bytes: [UInt8]) throws {
        var reader = ByteReader(bytes[...], varints: .canonical)
        var entries: [Entry] = []
        var depths: [Int] = []
        while !reader.isAtEnd, entries.count < Self.entriesMax {
            guard let entry = try? Self.entry(at: entries.count, from: &reader),
                Self.isValid(entry, after: entries)
            else { throw MirrorError.malformed }
            depths.append(entries.isEmpty ? 0 : depths[entry.parent] + 1)
            entries.append(entry)
        }
        guard reader.isAtEnd, let depth = depths.max(), depth <= Self.depthMax else { throw MirrorError.malformed }
        self.entries = entries
    }

    private static func entry(at index: Int, from reader: inout ByteReader) throws -> Entry {
        var entry = Entry(
            parent: index - (try reader.number()), name: try reader.bytes(), kind: try Kind(from: &reader),
            permissions: try reader.number(), owner: try reader.number(), group: try reader.number(),
            modified: try reader.time())
        for _ in 0..<(try reader.number() as Int) {
            entry.attributes.append(ExtendedAttribute(name: try reader.bytes(), value: try reader.bytes()))
        }
        return entry
    }

    private static func isValid(_ entry: Entry, after entries: [Entry]) -> Bool {
        guard entry.permissions <= 0o7777, entry.attributes.allSatisfy(\.isCarried) else { return false }
        guard !entries.isEmpty else { return entry.parent == 0 && entry.name.isEmpty && entry.kind == .directory }
        if case .hardLink(let first) = entry.kind {
            guard entries.indices.contains(first), entries[first].kind != .directory else { return false }
        }
        let isDots = entry.name.count <= 2 && entry.name.allSatisfy { $0 == UInt8(ascii: ".") }
        return entries.indices.contains(entry.parent) && entries[entry.parent].kind == .directory && !isDots
            && !entry.name.contains { $0 == 0 || $0 == UInt8(ascii: "/") }
    }
}

extension TreeListing.Kind {
    fileprivate func write(to bytes: inout [UInt8]) {
        switch self {
        case .directory: bytes.append(0)
        case .regular(let size, let content):
            bytes.append(1)
            bytes.append(varint: UInt64(size))
            bytes += content.rawBytes
        case .hardLink(let first):
            bytes.append(2)
            bytes.append(varint: UInt64(first))
        case .symbolicLink(let target):
            bytes.append(3)
            bytes.append(lengthPrefixed: target)
        case .fifo: bytes.append(4)
        case .character(let device), .block(let device):
            bytes.append(self == .block(device) ? 6 : 5)
            bytes.append(varint: UInt64(device.major))
            bytes.append(varint: UInt64(device.minor))
        }
    }

    fileprivate init(from reader: inout ByteReader) throws {
        switch try reader.byte() {
        case 0: self = .directory
        case 1: self = .regular(size: try reader.number(), content: try reader.digest())
        case 2: self = .hardLink(try reader.number())
        case 3: self = .symbolicLink(try reader.bytes())
        case 4: self = .fifo
        case 5: self = .character(DeviceNumber(major: try reader.number(), minor: try reader.number()))
        case 6: self = .block(DeviceNumber(major: try reader.number(), minor: try reader.number()))
        default: throw MirrorError.malformed
        }
    }
}
