// The compression that werf.yaml gives an image, and the label that keeps it with the last stage (RepoFormat.md#labels).
import Images
import Layers
import Stages

extension CompressionSetting {
    /// Nil where werf.yaml sets none.
    init?(_ form: StageForm) {
        guard let format = form.format else { return nil }
        self.init(format, level: form.level ?? format.defaultLevel)
    }

    /// Nil unless the stage has a label of its own. Other builders pass labels on to the images that they build on a stage.
    init?(labelOf config: ImageConfig) {
        let labels = config.config.labels
        guard let words = labels[StageLabel.compressionName]?.split(separator: " "), words.count == 2,
            String(words[1]) == labels[StageLabel.contentDigestName]
        else { return nil }
        self.init(String(words[0]))
    }

    /// `FORMAT:LEVEL CONTENT-DIGEST`
    func label(among labels: [String: String]) -> String {
        description + " " + (labels[StageLabel.contentDigestName] ?? "")
    }
}
