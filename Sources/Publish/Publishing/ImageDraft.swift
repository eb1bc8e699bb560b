// Turns the content of a stage into the config and the layers of an image.
import BlobStore
import Digests
import Images
import Layers
import Solver
import Stages

/// A draft is an image before its layers have blobs. It has the config, and the layers from the lowest to the highest.
struct ImageDraft: Sendable {
    var config: ImageConfig
    let layers: [ImageLayer]
    /// How many entries of the history came with the base.
    let inheritedHistoryCount: Int

    /// `created` (RFC 3339) stamps the history, and the image unless a change gives it another time.
    ///
    /// - Parameters:
    ///   - base: the config that the changes of `content` apply to.
    ///   - root: the image that has the layers below those of `content`.
    init(_ content: StageContent, on base: ImageConfig, root: BaseImage?, created: String) {
        config = base
        config.alignHistory()
        if !content.layers.isEmpty { EmptyLayer.removePlaceholder(from: &config) }
        inheritedHistoryCount = config.history.count
        layers = (root?.layers ?? []).prefix(config.diffIDs.count) + content.layers.map(ImageLayer.init)
        config.created = created
        for change in content.changes { change.apply(to: &config, created: created) }
        config.diffIDs = layers.map(\.diffID)
        // It is empty only after `clearHistory`, which leaves none in werf either.
        if !config.history.isEmpty { config.alignHistory() }
    }

    init(_ order: PublishRequest, root: BaseImage?, platform: Platform, created: String) {
        var base = root?.config ?? ImageConfig(platform: platform)
        base.platform = order.platform ?? base.platform
        self.init(order.content, on: base, root: root, created: created)
        // A parent that came with the base is not this stage's.
        if order.parent == nil { config.config.labels[StageLabel.parentName] = nil }
        for (name, value) in order.labels { config.config.labels[name] = value }
        let setting = order.form.convertsLayers ? CompressionSetting(order.form) : nil
        config.config.labels[StageLabel.compressionName] = setting?.label(among: order.labels)
    }
}
