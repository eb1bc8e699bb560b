// The files that a step reads, by path. In a summary, a directory may stand for all that it holds.

import Digests
package import RPC

package struct FileHashes: Equatable, Sendable {
    package struct Entry: Equatable, Sendable {
        /// The path of a directory ends in a slash, and that of the root is empty.
        package let path: [UInt8]
        package let hash: UInt64
        /// The hash is the sum of those of the directory and of everything in it.
        package var isTree = false
    }

    /// The most that an encoded entry takes beside its path.
    private static let entryBytes = 19

    /// Equal for the same patterns in the same context.
    package let id: UInt64
    package let entries: [Entry]

    var byteCount: Int { Self.byteCount(of: entries) }

    private static func byteCount(of entries: [Entry]) -> Int { entries.reduce(0) { $0 + $1.path.count + entryBytes } }

    /// Lists directories level by level, as far as they fit.
    package func summary(bytesMax: Int) -> FileHashes {
        guard byteCount > bytesMax else { return self }
        var left = bytesMax - Self.entryBytes
        var kept: [Entry] = []
        var trees: ArraySlice<(path: ArraySlice<UInt8>, entries: [Entry])> = [([], entries)]
        while let tree = trees.popFirst() {
            var children = Dictionary(grouping: tree.entries) { entry -> ArraySlice<UInt8> in
                entry.path[tree.path.count...].firstIndex(of: UInt8(ascii: "/")).map { entry.path[...$0] } ?? []
            }
            let own = children.removeValue(forKey: []) ?? []
            let listed = children.keys.reduce(Self.byteCount(of: own)) { $0 + $1.count + Self.entryBytes }
            let cost = listed - tree.path.count - Self.entryBytes
            guard cost <= left else {
                kept.append(Entry(path: Array(tree.path), hash: tree.entries.reduce(0) { $0 &+ $1.hash }, isTree: true))
                continue
            }
            left -= cost
            kept += own
            trees += children.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map {
                (path: $0.key, entries: $0.value)
            }
        }
        return FileHashes(id: id, entries: kept)
    }
}

extension FileHashes: Message {
    package init(id: UInt64, files: [(path: [UInt8], id: [UInt8])]) {
        self.init(id: id, entries: files.map { Entry(path: $0.path, hash: Mixing.hash($0.id + $0.path)) })
    }

    package func write(to fields: inout FieldWriter) {
        fields.number(1, id)
        fields.messages(2, entries)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        id = try fields.number(1, "id")
        entries = try fields.messages(2, "entries")
    }
}

extension FileHashes.Entry: Message {
    package func write(to fields: inout FieldWriter) {
        fields.data(1, path)
        fields.number(2, hash)
        fields.flag(3, isTree)
    }

    package init(from fields: inout FieldReader) throws(MessageError) {
        path = try fields.data(1, "path", max: MessageLimits.textBytesMax)
        hash = try fields.number(2, "hash")
        isTree = try fields.flag(3, "isTree")
    }
}
