// Computes the digests of stages that do not depend on each other, in one batch.
import Digests

/// A wave lays the stages' texts side by side and hashes them together. Its buffers are reused from one batch to the
/// next.
struct DigestWave {
    private var inputs = JoinedTexts()
    private var texts = JoinedTexts()

    /// The digests of stages with `rules`, in their order; `namer` knows all that they name.
    mutating func digests(_ rules: [DigestRule], in namer: DigestMachine) -> [StageDigest] {
        inputs.removeAll()
        texts.removeAll()
        for rule in rules {
            if rule.inputsHash == nil {
                for word in rule.inputs.lazy.flatMap(\.words) { inputs.add(namer.text(word)) }
            }
            inputs.endText()
        }
        for (rule, inputs) in zip(rules, inputs.blobDigests()) {
            guard !rule.isAnchor else {
                for word in rule.inputs.lazy.flatMap(\.words) { texts.add(namer.text(word)) }
                texts.endText()
                continue
            }
            if let platform = rule.platform { texts.add(platform) }
            texts.add(DigestFormat.version)
            texts.add(rule.keyword)
            texts.add(hexOf: rule.inputsHash ?? inputs)
            if let previous = rule.previous {
                texts.add(namer.digest(of: previous) ?? "")
                texts.add(DigestFormat.word(for: rule.previousCommits))
            }
            if let base = rule.base { texts.add(namer.text(base)) }
            texts.endText()
        }
        return texts.stageDigests()
    }
}
