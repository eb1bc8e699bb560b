// The constants of werf's digests, and computes the content digest of a newly built stage.
package import Digests

/// These values must equal werf's, or weft and werf would not reuse each other's stages.
package enum DigestFormat {
    /// werf's BuildCacheVersion: a part of every stage digest.
    package static let version = "1.2"

    /// What werf keeps in the label `werf-stage-content-digest` of a stage that it built: the digest of a stage that
    /// would follow it with no inputs of its own (Digests.md#stage-digest).
    package static func content(of digest: StageDigest, rule: DigestRule, commits: [String]? = nil) -> StageDigest {
        var parts = rule.platform.map { [$0] } ?? []
        parts += [version, (rule.contentKeyword ?? rule.keyword) + "-content", "", digest.hex, word(for: commits)]
        return StageDigest(of: parts)
    }

    /// werf's next-stage dependencies.
    static func word(for commits: [String]?) -> String { commits.map(JoinedHash.sha256) ?? "" }
}
