// The image that outputs are written from: a Docker build's result, or a repo's stage.
package import Images
package import Publishing
package import Stages

package struct OutputSource: Sendable {
    /// Gives an image for each platform, at least one.
    package typealias Reader =
        @Sendable (ImageExport, ImageExport.Changes) async throws -> [(platform: Platform, image: ExportedImage)]

    /// `SOURCE_DATE_EPOCH`
    let sourceDate: Int64?
    /// Nil where the inputs are unknown, so that there can be no provenance.
    let facts: BuildFacts?
    let read: Reader
    /// Empty for a repo's stage.
    private(set) var images: [FinishedImage] = []

    package init(sourceDate: Int64?, facts: BuildFacts? = nil, read: @escaping Reader) {
        self.sourceDate = sourceDate
        self.facts = facts
        self.read = read
    }

    package init(_ images: [FinishedImage], sourceDate: Int64?, facts: BuildFacts) {
        self.init(sourceDate: sourceDate, facts: facts) { export, changes in
            var entries: [(platform: Platform, image: ExportedImage)] = []
            for image in images { entries.append((image.platform, try await export.image(of: image, with: changes))) }
            return entries
        }
        self.images = images
    }
}
