// The entries of a directory on another host or in a commit, in memory and without the bytes of its files.
import GoCompat

package struct ListedTree: Sendable {
    package struct Node: Sendable, Equatable {
        package enum Kind: Sendable, Equatable {
            case directory, fifo
            /// `id` names its bytes; hard links have the same.
            case file(id: Int)
            case link(target: PathBytes)
            /// With its kind, for messages.
            case device(String)
        }

        package let path: PathBytes
        package let kind: Kind
        package let permissions: UInt32
        package let modifiedNanoseconds: Int64

        package init(path: PathBytes, kind: Kind, permissions: UInt32, modifiedNanoseconds: Int64) {
            self.path = path
            self.kind = kind
            self.permissions = permissions
            self.modifiedNanoseconds = modifiedNanoseconds
        }

        /// - Parameter content: gives the digest of a file by its id; nil for an empty one.
        package func entry(isHashed: Bool, content: (Int) throws -> ContentDigest?) throws -> DirectoryFiles.Entry {
            var kind = DirectoryFiles.Entry.Kind.file
            var digest = DirectoryFiles.nothing
            switch self.kind {
            case .directory: kind = .directory
            case .fifo: kind = .fifo
            case .link(let target):
                kind = .link
                digest = ContentDigest(of: target)
            case .file(let id): if isHashed, let known = try content(id) { digest = known }
            case .device(let name):
                if isHashed { throw FileTreeError.specialFile(path: GoPath.text(path), kind: name) }
            }
            let (seconds, rest) = modifiedNanoseconds.quotientAndRemainder(dividingBy: 1_000_000_000)
            return DirectoryFiles.Entry(
                path: path, kind: kind, permissions: permissions, modified: seconds + (rest > 0 ? 1 : 0),
                digest: digest)
        }

        fileprivate var isSpecial: Bool { if case .device = kind { true } else { kind == .fifo } }
    }

    private static let root = -1

    package let nodes: [Node]
    /// Places in `nodes` by the place of their directory, in the order of `DirectoryFiles`.
    private let children: [Int: [Int]]

    /// - Parameter nodes: in the order of `precedes`, each after the directory that holds it.
    package init(_ nodes: [Node]) {
        var children = [Int: [Int]]()
        var open = [Int]()
        for (place, node) in nodes.enumerated() {
            while let last = open.last, !GoPath.isStrictlyInside(node.path, base: nodes[last].path) {
                open.removeLast()
            }
            children[open.last ?? Self.root, default: []].append(place)
            if node.kind == .directory { open.append(place) }
        }
        self.nodes = nodes
        self.children = children.mapValues { $0.sorted { Self.isWalkedFirst(nodes[$0], nodes[$1]) } }
    }

    /// The order of a walk that takes the names of each directory sorted as bytes: a slash is less than any other byte.
    package static func precedes(_ left: PathBytes, _ right: PathBytes) -> Bool {
        left.lexicographicallyPrecedes(right) { $0 != $1 && ($0 == GoPath.slash || ($1 != GoPath.slash && $0 < $1)) }
    }

    /// Of two entries of one directory: special files last, and a directory as if its name ended with a slash.
    private static func isWalkedFirst(_ left: Node, _ right: Node) -> Bool {
        if left.isSpecial != right.isSpecial { return right.isSpecial }
        func key(_ node: Node) -> PathBytes { node.kind == .directory ? node.path + [GoPath.slash] : node.path }
        return key(left).lexicographicallyPrecedes(key(right))
    }

    /// No link is followed.
    package func node(at path: PathBytes) -> Node? { Self.place(of: path, in: nodes).map { nodes[$0] } }

    /// - Parameter nodes: in the order of `precedes`.
    package static func place(of path: PathBytes, in nodes: [Node]) -> Int? {
        var low = 0
        var high = nodes.count
        while low < high {
            let middle = (low + high) / 2
            if precedes(nodes[middle].path, path) { low = middle + 1 } else { high = middle }
        }
        return low < nodes.count && nodes[low].path == path ? low : nil
    }

    package func linkTarget(at path: PathBytes) -> PathBytes? {
        if case .link(let target)? = node(at: path)?.kind { target } else { nil }
    }

    /// As `DirectoryListing.entries`.
    package func nodes(matching matcher: any PathMatcher) -> [Node] {
        var found: [Node] = []
        var ahead = [Int](children[Self.root, default: []].reversed())
        while let place = ahead.popLast() {
            let node = nodes[place]
            guard node.kind == .directory ? matcher.isOfInterest(node.path) : matcher.isMatched(node.path) else {
                continue
            }
            found.append(node)
            ahead += children[place, default: []].reversed()
        }
        return found
    }
}
