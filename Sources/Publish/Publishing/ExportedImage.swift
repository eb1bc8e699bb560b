// Defines an image as an output gets it.
import Digests
package import Images
package import Stages

/// The image has its final config, whose diff IDs are those of its layers.
package struct ExportedImage: Sendable {
    /// The configuration that containers get.
    let config: ImageConfig
    /// From the lowest to the highest.
    let layers: [ImageLayer]
    /// Those of its manifest.
    var annotations: [String: String] = [:]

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

/// This is what one name stands for in an export: one image, or an index of platforms.
package enum ExportedContent: Sendable {
    case image(ExportedImage)
    /// In the order of the platforms' names.
    case index([(platform: Platform, image: ExportedImage)])

    /// Those that its manifests and its index keep.
    var annotations: [String: String] {
        switch self {
        case .image(let image): image.annotations
        case .index(let entries): SpecAnnotations.shared(by: entries.map(\.image.annotations))
        }
    }
}
