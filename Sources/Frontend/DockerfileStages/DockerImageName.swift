// The stage that is an image of `weft docker build`, named by the keys of its steps (Digests.md#images-of-docker-build).
import Digests
package import Images
package import Stages

extension LoweredImage {
    /// Collects the steps. Their keys cover the files; the base's manifest, the changes and the history cover the rest.
    package func dockerImage(titled title: StageTitle, for platform: Platform, labels: [String: String] = [:]) -> Stage
    {
        var steps: [DigestWord] = []
        var base: BlobDigest? = nil
        var hasher = InputHasher("docker image")
        hasher.add(platform.description)
        for index in sequence(first: last, next: { stages[$0.number].parent }) {
            let stage = stages[index.number]
            if case .base(let image) = stage.work { base = image.manifestDigest } else { steps.append(.digest(index)) }
            hasher.add(stage.changes)
            hasher.add(optional: stage.history)
        }
        hasher.add(base)
        let changes = labels.sorted { $0.key < $1.key }.map { ConfigChange.label(name: $0.key, value: $0.value) }
        if !changes.isEmpty { hasher.add(changes) }
        let config = hasher.finish()
        let rule = DigestRule(
            platform: platform.nameInDigests, keyword: "weft-image",
            inputs: [.labelled("config", config.description), DigestRuleInput("steps", words: steps)])
        var stage = Stage(
            title: title, publicity: .published, parent: last, sources: [scan].compactMap(\.self), work: .collect,
            rule: rule)
        stage.labels = labels.mapValues(StageLabel.text)
        return stage
    }
}
