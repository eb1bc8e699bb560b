// Finds the annotations that `imageSpec` gave an image, for its index and its exports.
import Images
import Stages

/// weft writes no other annotations to the manifest of a stage. Those of other builders describe one platform or its base.
enum SpecAnnotations {
    static func of(_ manifest: Manifest, _ config: ImageConfig) -> [String: String] {
        config.config.labels[InputRecord.label] == nil ? [:] : manifest.annotations
    }

    /// The pairs that all platforms have.
    static func shared(by platforms: [[String: String]]) -> [String: String] {
        platforms.first?.filter { key, value in platforms.allSatisfy { $0[key] == value } } ?? [:]
    }
}
