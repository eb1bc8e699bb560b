// What a repo is asked to publish.
package import Digests
package import Images
package import Scheduling
package import Stages

/// One stage to publish.
package struct PublishRequest: Sendable {
    package let stage: StageIndex
    package let title: StageTitle
    package let digest: StageDigest
    package let content: StageContent
    package let labels: [String: String]
    /// The stage that it is built on; the new one is never older.
    package let parent: StageID?
    /// Other publications that it is made of: those that it copies from, and images that its arguments name.
    package let sources: [StageID]
    /// By diff id, the nodes that have a layer which no repo has.
    package let holders: [BlobDigest: [Scheduler.NodeID]]
    /// Applied again under the lock: another builder may have published meanwhile.
    package var selection: Selection
    /// Whether the stage had today's inputs at a commit; true where that can't be told. Asked about candidates without a
    /// record. Until the coordinator sets this and `isAncestor`, no stage that needs an answer is chosen.
    package var isCurrent: @Sendable (_ commit: String) async -> Bool = { _ in false }
    package var isAncestor: AncestryCheck = { _ in false }
    /// What its config says. Nil: the platform of its base, or the host's where it has none.
    package var platform: Platform?
    package var form = StageForm()

    package init(
        stage: StageIndex, title: StageTitle, digest: StageDigest, content: StageContent, labels: [String: String],
        parent: StageID?, sources: [StageID] = [], holders: [BlobDigest: [Scheduler.NodeID]] = [:]
    ) {
        self.stage = stage
        self.title = title
        self.digest = digest
        self.content = content
        self.labels = labels
        self.parent = parent
        self.sources = sources
        self.holders = holders
        selection = Selection(parent: parent)
    }
}

extension Stage {
    /// The labels of its publication, with its input record.
    func resolvedLabels(digest: StageDigest, _ selection: Selection) -> [String: String] {
        var labels = labels.compactMapValues { label -> String? in
            switch label {
            case .text(let text): text
            case .contentDigest:
                DigestFormat.content(of: digest, rule: rule, commits: commits(chosen: nil)).hex
            case .parentID: selection.parent?.description
            }
        }
        if let record = selection.record(of: digest) { labels[InputRecord.label] = record.text }
        return labels
    }
}
