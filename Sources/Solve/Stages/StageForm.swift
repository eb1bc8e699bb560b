// What werf.yaml says about the manifest and the blobs of a published stage.
package import Images

/// A form changes neither the files nor the config that containers get. Stages on top do not inherit it.
package struct StageForm: Hashable, Sendable {
    /// The format of the image that the stage belongs to. Nil leaves it to the flags.
    package var format: LayerCompression?
    /// Nil is the format's default.
    package var level: Int?
    /// All layers get `format`, also those of the stage below. The stage's digest must then cover the format.
    package var convertsLayers = false
    package var annotations: [String: String] = [:]

    package init() {}
}
