// The commits that a Stapel stage records for its git mappings, and the rule that they be ancestors.

/// The commit whose files a mapping brought into an image.
package struct MappingCommit: Hashable, Sendable {
    package struct Merge: Hashable, Sendable {
        package let from: String
        package let into: String
        /// The merge's tree, by which a later build checks a merge that it made again. werf records none.
        package let tree: String?

        package init(from: String, into: String, tree: String? = nil) {
            self.from = from
            self.into = into
            self.tree = tree
        }
    }

    package let id: String
    /// The parents of a virtual merge.
    package let merge: Merge?

    package init(id: String, merge: Merge? = nil) {
        self.id = id
        self.merge = merge
    }

    /// Nil when `labels` record no commit for the mapping.
    ///
    /// - Parameter mapping: werf's hash of the mapping's parameters.
    package init?(labels: [String: String], mapping: String) {
        guard let id = labels[Self.label("commit", of: mapping)], !id.isEmpty else { return nil }
        guard labels[Self.label("virtual-merge", of: mapping)] == "true" else {
            self.init(id: id)
            return
        }
        guard let from = labels[Self.label("virtual-merge-from-commit", of: mapping)],
            let into = labels[Self.label("virtual-merge-into-commit", of: mapping)]
        else { return nil }
        let tree = labels[Self.label("virtual-merge-tree", of: mapping)]
        self.init(id: id, merge: Merge(from: from, into: into, tree: tree))
    }

    /// Where it stands in history. Every build makes a virtual merge of its own, which is nobody's ancestor.
    package var historyID: String { merge?.from ?? id }

    package static func label(_ name: String, of mapping: String) -> String { "werf-git-\(mapping)-\(name)" }

    package func labels(of mapping: String) -> [String: String] {
        var values = ["commit": id, "virtual-merge": merge == nil ? "false" : "true"]
        values["virtual-merge-from-commit"] = merge?.from
        values["virtual-merge-into-commit"] = merge?.into
        values["virtual-merge-tree"] = merge?.tree
        return Dictionary(uniqueKeysWithValues: values.map { (Self.label($0, of: mapping), $1) })
    }
}

/// Whether `commit` is `head` or in its history. Commit ids name their repository, so the answer holds for all images.
package struct AncestryQuestion: Hashable, Sendable {
    package let commit: String
    package let head: String
    /// The virtual merge of `commit` that a stage records. The answer is no unless its files can be had for a patch.
    package let virtualMerge: MappingCommit?

    package init(commit: String, head: String, virtualMerge: MappingCommit? = nil) {
        self.virtualMerge = virtualMerge
        self.commit = commit
        self.head = head
    }
}

package typealias AncestryCheck = @Sendable (AncestryQuestion) async throws -> Bool
