// Describes how a stage's digest is computed, as a value that can be explained and compared.
package import Digests

/// This is one word that goes into a digest. Some words are known only once another stage has its digest or its tag.
package enum DigestWord: Hashable, Sendable {
    case text(String)
    /// `REPO:TAG` of the stage that was chosen.
    case imageName(StageIndex)
    /// The digest of another stage.
    case digest(StageIndex)
}

/// This is one input of a digest. Users see the `label`, and only the `words` are hashed.
package struct DigestRuleInput: Hashable, Sendable {
    package let label: String
    package let words: [DigestWord]

    package init(_ label: String, words: [DigestWord]) {
        self.label = label
        self.words = words
    }

    /// The words that are text.
    package var texts: [String] { words.compactMap { if case .text(let text) = $0 { text } else { nil } } }

    /// werf's form for instructions: the label is hashed in front of its values.
    package static func labelled(_ label: String, _ values: String...) -> DigestRuleInput {
        labelled(label, values)
    }

    package static func labelled(_ label: String, _ values: [String]) -> DigestRuleInput {
        var words: [DigestWord] = []
        words.reserveCapacity(1 + values.count)
        words.append(.text(label))
        for value in values { words.append(.text(value)) }
        return DigestRuleInput(label, words: words)
    }
}

/// A rule has all that decides a stage's digest, which is `SHA3(platform?, version, keyword, SHA256(inputs), previous
/// digest?, its commits?, base?)` (Digests.md#stage-digest).
package struct DigestRule: Hashable, Sendable {
    /// Nil for linux/amd64, which stays out of digests.
    package let platform: String?
    /// The stage's name as the digest has it: `RUN`, `dockerfile`.
    package let keyword: String
    package let inputs: [DigestRuleInput]
    /// The stage before this one in the chain.
    package let previous: StageIndex?
    /// The reference of what the chain starts on; only where werf puts it into the digest.
    package let base: DigestWord?
    /// Stands for `SHA256(inputs)` where werf hashes hashes or bytes; `inputs` are only shown then.
    package var inputsHash: BlobDigest?
    /// `Stage.commits` of the stage before this one.
    package var previousCommits: [String]?
    /// The labels that hold this stage's commits. Nil: it is of a kind that passes none on, which differs from an empty list.
    package var commitLabels: [String]?
    /// The stage's name in its content digest, where that is not `keyword`.
    package var contentKeyword: String?
    /// The digest is `SHA3(inputs)`, as werf 3 computes it for the last stage of an image.
    package var isAnchor = false

    package init(
        platform: String?, keyword: String, inputs: [DigestRuleInput], previous: StageIndex? = nil,
        base: DigestWord? = nil
    ) {
        self.platform = platform
        self.keyword = keyword
        self.inputs = inputs
        self.previous = previous
        self.base = base
    }
}

extension Stage {
    /// The sorted commits that the next stage's digest takes from this one.
    ///
    /// - Parameter chosen: the labels of the publication that stands for it; nil: it is built now.
    package func commits(chosen: [String: String]?) -> [String]? {
        rule.commitLabels?.compactMap { name in
            if let chosen { chosen[name] } else if case .text(let commit) = labels[name] { commit } else { nil }
        }.sorted()
    }
}
