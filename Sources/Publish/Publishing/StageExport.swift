// Reads a repo's images for `weft export`.
import Digests
package import Fetching
package import Images
import Layers
package import Reports
import Stages

/// The exported images have no service labels, and have the user's time and compression. The stages themselves are not
/// changed.
package struct StageExport: Sendable {
    let images: any PublishedLayers
    package let export: ImageExport

    package init(of images: any PublishedLayers, through export: ImageExport) {
        self.images = images
        self.export = export
    }

    /// The same stages through another export.
    package func through(_ export: ImageExport) -> StageExport { StageExport(of: images, through: export) }

    /// The image of each platform of `record`. A source date always rewrites the timestamps of files.
    ///
    /// - Parameter records: those of all images of the build.
    package func images(of record: ImageRecord, among records: [ImageRecord], with changes: ImageExport.Changes)
        async throws
        -> [(platform: Platform, image: ExportedImage)]
    {
        let date = changes.sourceDate.map { SourceDate(seconds: $0, among: records) }
        guard !record.platforms.isEmpty else {
            let image = try await image(of: record.facts.id, with: changes, date: date)
            return [(image.config.platform, image)]
        }
        var images: [(platform: Platform, image: ExportedImage)] = []
        for entry in try IndexedStages(record).entries {
            images.append((entry.platform, try await image(of: entry.stage, with: changes, date: date)))
        }
        return images
    }

    private func image(of stage: StageID, with changes: ImageExport.Changes, date: SourceDate?) async throws
        -> ExportedImage
    {
        let origin = try await images.image(of: stage)
        var config = origin.config
        let base = try await date?.base(of: stage, in: images) ?? config
        date?.apply(to: &config, on: base)
        config.config.labels = config.config.labels.filter { !StageLabel.isService($0.key) }
        // werf.yaml wins over the flags, unless an output forces its compression.
        let own = changes.forcesCompression ? nil : CompressionSetting(labelOf: origin.config)
        let blobs = export.blobs.compressing(as: own)
        var layers: [ImageLayer] = []
        for layer in try await blobs.layers(ofStage: origin) {
            if let date, layers.count >= base.diffIDs.count {
                layers.append(try await blobs.dated(layer, at: date.seconds))
            } else if changes.forcesCompression {
                layers.append(try await blobs.recompressed(layer))
            } else {
                layers.append(try await blobs.converted(layer))
            }
        }
        // A push would add the placeholder in gzip, since the label that names the format is gone by then.
        if layers.isEmpty, let own {
            let empty = try EmptyLayer.make(as: own)
            try StoredImage.write([empty.document], to: export.store)
            empty.addAsPlaceholder(to: &config)
            layers = [ImageLayer(diffID: empty.diffID, source: .stored(empty.document.descriptor))]
        }
        var image = ExportedImage(config: config, layers: layers, addedLabels: changes.labels)
        image.annotations = SpecAnnotations.of(origin.manifest, origin.config)
        return image
    }
}
