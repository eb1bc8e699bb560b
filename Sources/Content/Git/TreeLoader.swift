// Reads a git tree whole: level by level, in one `cat-file` conversation, each tree object once.
import FileTrees
import GoCompat

extension ObjectReader {
    /// Bytes of all tree objects of a commit.
    private static let treeBytesMax = 512 * 1_024 * 1_024

    /// Submodules are not entered.
    func tree(_ root: ObjectID) throws -> FileTree {
        var builder = FileTreeBuilder()
        let top = builder.reserve(root).directory
        var level = [(directory: top, id: root, path: PathBytes())]
        var depth = 0
        var bytesRead = 0
        while !level.isEmpty {
            depth += 1
            guard depth <= FileTree.depthMax else {
                throw FileTreeError.tooDeep(path: GoPath.text(level[0].path), limit: FileTree.depthMax)
            }
            var sink = TreeSink(bytesLeft: Self.treeBytesMax - bytesRead)
            try read(level.map(\.id), type: "tree", into: &sink)
            bytesRead += sink.bytes.count
            level = try zip(level, sink.ranges).flatMap { item, range in
                try builder.define(item.directory, treeObject: sink.bytes[range]).map {
                    ($0.directory, $0.id, item.path.isEmpty ? $0.name : item.path + [GoPath.slash] + $0.name)
                }
            }
        }
        return try builder.finish(root: top)
    }
}

/// Keeps tree objects back to back.
private struct TreeSink: FileSink {
    let bytesLeft: Int
    var bytes: [UInt8] = []
    var ranges: [Range<Int>] = []

    init(bytesLeft: Int) { self.bytesLeft = bytesLeft }

    mutating func begin(_ index: Int, byteCount: Int) throws {
        guard bytes.count + byteCount <= bytesLeft else {
            throw FileTreeError.tooManyFiles(limit: FileTree.filesMax)
        }
        ranges.append(bytes.count..<bytes.count + byteCount)
    }

    mutating func take(_ piece: RawSpan) { unsafe piece.withUnsafeBytes { unsafe bytes += $0 } }
    mutating func end() {}
}
