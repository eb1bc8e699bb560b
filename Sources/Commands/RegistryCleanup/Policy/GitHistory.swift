// The branches and tags of origin, and the commits that they reach.

package struct GitHistory: Sendable {
    package struct Commit: Sendable {
        package let id: String
        /// The committer's, in unix seconds.
        package let time: Int64
        package let parents: [String]

        package init(id: String, time: Int64, parents: [String]) {
            self.id = id
            self.time = time
            self.parents = parents
        }
    }

    package struct Reference: Sendable {
        /// Without `origin/`.
        package let name: String
        package let isTag: Bool
        package let commit: String
        /// An annotated tag's own time, otherwise the commit's.
        package let time: Int64

        package init(name: String, isTag: Bool, commit: String, time: Int64) {
            self.name = name
            self.isTag = isTag
            self.commit = commit
            self.time = time
        }

        var title: String { (isTag ? "tag " : "branch ") + name }
    }

    let references: [Reference]
    /// By commit ID, the index into `times` and `parents`.
    let positions: [String: Int]
    let times: [Int64]
    private let parents: [[Int]]

    /// - Parameter commits: each before its parents. Throws unless they are the whole history of `references`.
    package init(references: [Reference], commits: [Commit]) throws(CleanupError) {
        let positions = Dictionary(commits.enumerated().map { ($1.id, $0) }) { first, _ in first }
        func position(_ id: String, after child: Int) throws(CleanupError) -> Int {
            guard let position = positions[id], position > child else {
                throw CleanupError("the git history is incomplete at commit \(id); run `git fsck` for details")
            }
            return position
        }
        for reference in references { _ = try position(reference.commit, after: -1) }
        var parents: [[Int]] = []
        for (child, commit) in commits.enumerated() {
            parents.append(try commit.parents.map { (id) throws(CleanupError) in try position(id, after: child) })
        }
        self.references = references
        self.positions = positions
        self.parents = parents
        times = commits.map(\.time)
    }

    /// For each commit, bit N says whether `references[N]` reaches it; at most 64 references. A tag reaches only its commit.
    func reach(of references: [Reference]) -> [UInt64] {
        var masks = [UInt64](repeating: 0, count: times.count)
        func markTips(ofTags: Bool) {
            for (bit, reference) in references.enumerated() where reference.isTag == ofTags {
                if let tip = positions[reference.commit] { masks[tip] |= 1 << UInt64(bit) }
            }
        }
        markTips(ofTags: false)
        if references.contains(where: { !$0.isTag }) {
            for child in masks.indices where masks[child] != 0 {
                for parent in parents[child] { masks[parent] |= masks[child] }
            }
        }
        markTips(ofTags: true)
        return masks
    }
}
