// An image as it leaves the repo: without the labels of builds, in Docker's or OCI's form.
import Digests
package import Images
import Stages

package struct ExportedImage: Sendable {
    /// The configuration that containers get.
    package let config: ImageConfig
    /// From the lowest to the highest; each is packed as its blob is, never as a plain tar of this node's own.
    package let layers: [Descriptor]
    /// Where the layers come from.
    let origin: BaseImage

    init(
        _ origin: BaseImage, config: ImageConfig, layers: [Descriptor], removing removed: RemovedLabels,
        addedLabels: [String: String]
    ) {
        var config = config
        config.config.labels = config.config.labels.filter { !removed.contains($0.key) }
        config.config.labels.merge(addedLabels) { $1 }
        if !config.history.isEmpty { config.alignHistory() }
        self.config = config
        self.layers = layers
        self.origin = origin
    }

    /// The configuration and the manifest, as they are stored.
    package func documents(_ form: ImageForm) -> (config: EncodedDocument, manifest: EncodedDocument) {
        let config = config.encoded(as: form == .oci ? .ociConfig : .dockerConfig)
        return (config, form.manifest(config: config.descriptor, layers: layers).encoded())
    }
}

/// The labels that an image leaves behind in the repo.
package enum RemovedLabels: Sendable {
    /// weft's, and all that begin with "werf".
    case service
    /// For a stage that got no other service label: one that begins with "werf" is the user's, or the base's.
    case inputRecord

    func contains(_ name: String) -> Bool { self == .service ? StageLabel.isService(name) : name == InputRecord.label }
}

/// What one name stands for in an export.
package enum ExportedContent: Sendable {
    case image(ExportedImage)
    /// In the order of the platforms' names.
    case index([(platform: Platform, image: ExportedImage)])
}
