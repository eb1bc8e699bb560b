// From the content of a stage to the config and manifest of an image.
import BlobStore
import Digests
import Images
import Solver
import Stages

/// What a stage's image will be: its configuration, and its layers from the lowest to the highest.
struct ImageDraft: Sendable {
    var config: ImageConfig
    let layers: [DraftLayer]

    /// A layer that comes with a base or a published stage bears the descriptor under which that has it.
    struct DraftLayer: Sendable {
        let diffID: BlobDigest
        let inherited: Descriptor?
        let byteCount: Int64?
    }

    /// `created` (RFC 3339) stamps the history, and the image unless a change gives it another time.
    init(_ order: PublishOrder, root: BaseImage?, platform: Platform, created: String) {
        var config = root?.config ?? ImageConfig(platform: platform)
        config.platform = order.platform ?? config.platform
        config.alignHistory()
        if !order.content.layers.isEmpty { EmptyLayer.removePlaceholder(from: &config) }
        let inherited = config.diffIDs
        config.created = created
        for change in order.content.changes { change.apply(to: &config, created: created) }
        // A parent that came with the base is not this stage's.
        if order.parent == nil { config.config.labels[StageLabel.parentName] = nil }
        for (name, value) in order.labels { config.config.labels[name] = value }
        var layers: [DraftLayer] = []
        if let root {
            for (descriptor, diffID) in zip(root.manifest.layers, inherited) {
                layers.append(DraftLayer(diffID: diffID, inherited: descriptor, byteCount: nil))
            }
        }
        for layer in order.content.layers {
            layers.append(DraftLayer(diffID: layer.diffID, inherited: nil, byteCount: layer.byteCount))
        }
        config.diffIDs = layers.map(\.diffID)
        // It is empty only after `clearHistory`, which leaves none in werf either.
        if !config.history.isEmpty { config.alignHistory() }
        self.config = config
        self.layers = layers
    }
}
