// An image as an output gets it, with its final config.
import Digests
package import Images
package import Stages

package struct ExportedImage: Sendable {
    /// The configuration that containers get.
    let config: ImageConfig
    /// From the lowest to the highest.
    let layers: [ImageLayer]

    /// The files of one step alone.
    package init(_ layer: LayerID, for platform: Platform) {
        self.init(config: ImageConfig(platform: platform), layers: [ImageLayer(layer)], addedLabels: [:])
    }

    init(config: ImageConfig, layers: [ImageLayer], addedLabels: [String: String]) {
        var config = config
        config.diffIDs = layers.map(\.diffID)
        config.config.labels.merge(addedLabels) { $1 }
        if !config.history.isEmpty { config.alignHistory() }
        self.config = config
        self.layers = layers
    }
}

/// What one name stands for in an export.
package enum ExportedContent: Sendable {
    case image(ExportedImage)
    /// In the order of the platforms' names.
    case index([(platform: Platform, image: ExportedImage)])
}
