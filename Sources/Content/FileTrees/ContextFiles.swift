// All files of a build context by name, links resolved inside it: what globs and directory hashes look at.
import GoCompat

/// Folders exist by the files they hold. Later additions replace earlier ones.
package struct ContextFiles: Sendable {
    /// Links followed on the way to one file.
    package static let linksMax = 255

    /// What stands at a path of the context.
    package enum Content: Sendable {
        /// A file of a tree; its hash comes from the index.
        case blob(TreeFile)
        /// A file whose content was hashed already.
        case digest(ContentDigest)
        case link(target: PathBytes)

        /// SHA-256 of a hashed file's content, and of a link's target; nil for a blob, whose hash is in the index.
        package var digest: ContentDigest? {
            switch self {
            case .blob: nil
            case .digest(let digest): digest
            case .link(let target): ContentDigest(of: target)
            }
        }
    }

    enum Node: Sendable {
        case directory([PathBytes: Int])
        case content(Content)
        /// A submodule whose files are not known, by its path from the top of the tree.
        case skipped(PathBytes)
    }

    private(set) var nodes: [Node] = [.directory([:])]
    private var hasSkipped = false

    package init() {}

    /// `files` by their paths below `scope`; the targets of links are read from `contents`.
    package init(_ files: [TreeFile], below scope: PathBytes = [], contents: some FileContents) throws {
        let links = files.filter { $0.kind == .link }
        var targets = CollectingSink()
        try contents.read(links, into: &targets)
        var target = targets.contents.makeIterator()
        for file in files {
            let path = GoPath.relative(file.path, to: GoPath.formatted(scope))
            add(path, file.kind == .link ? .link(target: target.next() ?? []) : .blob(file))
        }
    }

    /// Adds a file, and the folders that lead to it; what stands in the way is replaced.
    package mutating func add(_ path: PathBytes, _ content: Content) { add(path, node: .content(content)) }

    /// Marks a submodule that was left out, after all files were added. An answer that could depend on its files is not
    /// given: `submoduleMissing` is thrown instead.
    package mutating func skip(_ submodule: PathBytes, below scope: PathBytes) {
        let path = GoPath.relative(submodule, to: GoPath.formatted(scope))
        var place = 0
        for element in path.split(separator: GoPath.slash) {
            guard let next = children(of: place)?[PathBytes(element)] else { break }
            // An added file has replaced it.
            if case .content = nodes[next] { return }
            place = next
        }
        hasSkipped = true
        if path.isEmpty { nodes[0] = .skipped(submodule) } else { add(path, node: .skipped(submodule)) }
    }

    private mutating func add(_ path: PathBytes, node: Node) {
        var place = 0
        let cleaned = GoPath.isClean(path) ? path : GoPath.clean([GoPath.slash] + path)
        let elements = cleaned.split(separator: GoPath.slash).map { PathBytes($0) }
        for (index, element) in elements.enumerated() {
            if let next = children(of: place)?[element] {
                place = next
            } else {
                var children = children(of: place) ?? [:]
                // Without a second reference the dictionary is changed in place.
                nodes[place] = .directory([:])
                nodes.append(.directory([:]))
                children[element] = nodes.count - 1
                nodes[place] = .directory(children)
                place = nodes.count - 1
            }
            if index == elements.count - 1 { nodes[place] = node }
        }
    }

    func children(of node: Int) -> [PathBytes: Int]? {
        if case .directory(let children) = nodes[node] { children } else { nil }
    }

    /// The node at `path`, which may be a link when `isLinkFollowed` is false. Absolute targets and `..` stay inside the
    /// context. Nil when nothing is there, or links lead in a circle.
    func node(at path: PathBytes, isLinkFollowed: Bool) throws(FileTreeError) -> Int? {
        try requireKnown(0)
        var ahead = path.split(separator: GoPath.slash).map { PathBytes($0) }
        ahead.reverse()
        var trail = [0]
        var links = 0
        while let element = ahead.popLast() {
            if element == [UInt8(ascii: ".")] { continue }
            if element == Array("..".utf8) {
                if hasSkipped, trail.count > 1 { try requireExistence(of: trail[trail.count - 1]) }
                if trail.count > 1 { trail.removeLast() }
                continue
            }
            guard let next = children(of: trail[trail.count - 1])?[element] else { return nil }
            try requireKnown(next)
            guard case .content(.link(let target)) = nodes[next], isLinkFollowed || !ahead.isEmpty else {
                trail.append(next)
                continue
            }
            links += 1
            guard links <= Self.linksMax else { return nil }
            if target.first == GoPath.slash { trail = [0] }
            ahead += target.split(separator: GoPath.slash).map { PathBytes($0) }.reversed()
        }
        return trail[trail.count - 1]
    }

    func requireKnown(_ node: Int) throws(FileTreeError) {
        if case .skipped(let submodule) = nodes[node] { throw .submoduleMissing(path: submodule) }
    }

    /// A directory that holds only skipped submodules does not exist if they are empty.
    private func requireExistence(of directory: Int) throws(FileTreeError) {
        var pending = [directory]
        var skipped = [Int]()
        while let node = pending.popLast() {
            switch nodes[node] {
            case .content: return
            case .directory(let children): pending += children.values
            case .skipped: skipped.append(node)
            }
        }
        if let first = skipped.min() { try requireKnown(first) }
    }
}
