// Defines a node's answer about a blob: which parts it has, which it is fetching, and who else fetches the blob.

/// The answer is lines of text. It has `has all`, or `has` and `coming` with the digits of a `PartSet`, and then `node`
/// and a name for each other fetcher.
package struct PartsAnswer: Hashable, Sendable {
    /// The size limit of an answer.
    package static let bytesMax = 32 << 10
    /// The most fetchers that an answer names.
    package static let nodesMax = 32

    /// The parts that the node has. Nil means all of them.
    package var has: PartSet?
    package var coming: PartSet?
    /// The other fetchers, in the order in which they began.
    package var nodes: [String] = []

    package var text: String {
        var lines = ["has " + (has?.hex ?? "all")]
        if let coming { lines.append("coming " + coming.hex) }
        return (lines + nodes.map { "node " + $0 }).joined(separator: "\n") + "\n"
    }

    package init(has: PartSet? = nil, coming: PartSet? = nil, nodes: [String] = []) {
        self.has = has
        self.coming = coming
        self.nodes = nodes
    }

    /// Parses an answer about a blob of `count` parts. Returns nil if `has` is missing or a set is malformed. Unknown
    /// lines are ignored.
    package init?(_ text: String, count: Int) {
        var isSaid = false
        for line in text.split(separator: "\n") {
            let words = line.split(separator: " ", omittingEmptySubsequences: false)
            guard words.count == 2 else { continue }
            switch words[0] {
            case "has":
                isSaid = true
                guard words[1] != "all" else { continue }
                guard let parts = PartSet(hex: words[1], count: count) else { return nil }
                has = parts
            case "coming":
                guard let parts = PartSet(hex: words[1], count: count) else { return nil }
                coming = parts
            case "node": if nodes.count < Self.nodesMax { nodes.append(String(words[1])) }
            default: break
            }
        }
        guard isSaid else { return nil }
    }
}
