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

    private static let nothing = ContentDigest(of: [])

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
            var (kind, digest) = (DirectoryFiles.Entry.Kind.file, Self.nothing)
            switch node.kind {
            case .directory: kind = .directory
            case .fifo: kind = .fifo
            case .link(let target): (kind, digest) = (.link, ContentDigest(of: target))
            case .file(let id): if isHashed, let file = try packed(id, node.path) { digest = file.digest }
            case .device(let name):
                if isHashed { throw FileTreeError.specialFile(path: GoPath.text(node.path), kind: name) }
            }
            let (seconds, rest) = node.modifiedNanoseconds.quotientAndRemainder(dividingBy: 1_000_000_000)
            return DirectoryFiles.Entry(
                path: node.path, kind: kind, permissions: node.permissions, modified: seconds + (rest > 0 ? 1 : 0),
                digest: digest)
        }
    }

    package func linkTarget(at path: PathBytes) -> PathBytes? {
        if case .link(let target)? = list.node(at: path)?.kind { target } else { nil }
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
                throw DiskFolder.failure("reading", GoPath.text(file.path), .noSuchFileOrDirectory)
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
