// Reads a repo's images for `weft export`: without service labels, and with the user's time and compression.
import Digests
package import Fetching
import Images
package import Reports
import Stages

package struct StageExport: Sendable {
    let images: any PublishedLayers
    package let export: ImageExport

    package init(of images: any PublishedLayers, through export: ImageExport) {
        self.images = images
        self.export = export
    }

    /// The image of a record, or the images of its platforms.
    package func content(of record: ImageRecord, adding labels: [String: String], date: SourceDate?) async throws
        -> ExportedContent
    {
        guard !record.platforms.isEmpty else {
            return .image(try await image(of: record.facts.id, adding: labels, date: date))
        }
        var images: [(platform: Platform, image: ExportedImage)] = []
        for entry in try IndexedStages(record).entries {
            images.append((entry.platform, try await image(of: entry.stage, adding: labels, date: date)))
        }
        return .index(images)
    }

    private func image(of stage: StageID, adding labels: [String: String], date: SourceDate?) async throws
        -> ExportedImage
    {
        let origin = try await images.image(of: stage)
        var config = origin.config
        let base = try await date?.base(of: stage, in: images) ?? config
        date?.apply(to: &config, on: base)
        config.config.labels = config.config.labels.filter { !StageLabel.isService($0.key) }
        var layers: [ImageLayer] = []
        for layer in try await export.blobs.layers(ofStage: origin) {
            if let date, layers.count >= base.diffIDs.count {
                layers.append(try await export.blobs.dated(layer, at: date.seconds))
            } else {
                layers.append(try await export.blobs.converted(layer))
            }
        }
        return ExportedImage(config: config, layers: layers, addedLabels: labels)
    }
}
