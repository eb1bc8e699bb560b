// The labels that a published stage gets, and the names of werf's (RepoFormat.md#labels).
package import Digests

/// The value of a label. The solver fills in those that depend on the stage's digest or on its chosen parent.
package enum StageLabel: Hashable, Sendable {
    case text(String)
    /// werf's content digest of the stage.
    case contentDigest
    /// The tag of the published parent; the label is left out when there is none.
    case parentID

    package static let projectName = "werf"
    package static let versionName = "werf-version"
    package static let contentDigestName = "werf-stage-content-digest"
    package static let commitName = "werf-project-repo-commit"
    package static let parentName = "werf.io/parent-stage-id"
    package static let compressionName = "weft.compression"
    package static let dependencyPrefix = "werf-dependency-stage-id-"

    /// The labels that werf reads, the same for all stages of an image.
    ///
    /// - Parameter commit: empty outside git.
    package static func service(
        project: String, builder: String, commit: String, dependencies: [StageID]
    ) -> [String: StageLabel] {
        var labels: [String: StageLabel] = [
            projectName: .text(project), versionName: .text(builder), contentDigestName: .contentDigest,
            parentName: .parentID,
        ]
        if !commit.isEmpty { labels[commitName] = .text(commit) }
        for id in dependencies.map(\.description) { labels[dependencyPrefix + JoinedHash.sha256([id])] = .text(id) }
        return labels
    }

    /// Whether the label is werf's or weft's: only those are kept with a stage's summary.
    package static func isService(_ name: String) -> Bool {
        name.utf8.starts(with: "werf".utf8) || name == InputRecord.label || name == WrittenCacheMounts.label
            || name == compressionName
    }
}
