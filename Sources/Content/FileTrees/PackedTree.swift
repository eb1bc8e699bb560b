// A build context that another host sent: its list in memory, the bytes of its files in packs.
import GoCompat
import SystemPackage

// Safety: a link's target is handed on as a span of the array that holds it.

/// Gives what `DirectoryFiles` gives for the same tree. None of its paths is ever opened.
package struct PackedTree: DirectoryListing {
    package enum Content: Sendable {
        case empty
        case packed(PackedFile)
    }

    package let list: ListedTree
    private let contents: [Int: Content]
    /// They keep the packs on the disk while the tree lives.
    private let pins: [any Sendable]

    /// - Parameter contents: by the ids of files. A file without one is an error when it is hashed or read.
    package init(_ list: ListedTree, contents: [Int: Content], pins: [any Sendable] = []) {
        self.list = list
        self.contents = contents
        self.pins = pins
    }

    /// A list says nothing of its root.
    package var modified: Int64 { 0 }

    package func entries(matching matcher: any PathMatcher, isHashed: Bool) throws -> [DirectoryFiles.Entry] {
        try list.nodes(matching: matcher).map { node in
            try node.entry(isHashed: isHashed) { try packed($0, node.path)?.digest }
        }
    }

    package func linkTarget(at path: PathBytes) -> PathBytes? {
        list.linkTarget(at: path)
    }

    package func read(_ files: [TreeFile], into sink: inout some FileSink) throws {
        var reader = PackReader()
        for (index, file) in files.enumerated() {
            try Task.checkCancellation()
            switch list.node(at: file.path)?.kind {
            case .link(let target)?:
                try sink.begin(index, byteCount: target.count)
                try unsafe sink.take(target.span.bytes)
            case .file(let id)?:
                let packed = try packed(id, file.path)
                try sink.begin(index, byteCount: packed?.byteCount ?? 0)
                if let packed { try reader.read(packed) { try sink.take($0) } }
            case .fifo?: try sink.begin(index, byteCount: 0)
            case .directory?, .device?, nil:
                throw DiskDirectory.failure("reading", GoPath.text(file.path), .noSuchFileOrDirectory)
            }
            try sink.end()
        }
    }

    /// Nil for an empty file.
    private func packed(_ id: Int, _ path: PathBytes) throws(FileTreeError) -> PackedFile? {
        guard let content = contents[id] else { throw .notSent(path: GoPath.text(path)) }
        return if case .packed(let file) = content { file } else { nil }
    }
}
