// One image as it is read from a build report of weft or werf.
package import Digests

package struct BuildReportEntry: Sendable {
    /// "" for the nameless image.
    package let name: String
    package let isFinal: Bool
    /// `REPO:TAG`
    package let reference: String
    /// Of the manifest or the index; nil for an image of `:local`.
    package let digest: BlobDigest?
    /// Nil if the report has none.
    package let imageID: BlobDigest?
    /// The names and references of its stages, in order. An env report has none.
    package let stages: [(name: String, reference: String)]

    package init(
        name: String, isFinal: Bool, reference: String, digest: BlobDigest?, imageID: BlobDigest?,
        stages: [(name: String, reference: String)]
    ) {
        self.name = name
        self.isFinal = isFinal
        self.reference = reference
        self.digest = digest
        self.imageID = imageID
        self.stages = stages
    }

    package var repo: String { String(reference.dropLast(tag.count + 1)) }
    package var tag: String { Self.tag(of: reference) }

    /// The last stage of one of several platforms, if the report names it.
    package func lastStage(of platform: String) -> StageID? {
        stages.last { $0.name.hasSuffix(" (\(platform))") }.flatMap { StageID(tag: Self.tag(of: $0.reference)) }
    }

    private static func tag(of reference: String) -> String {
        reference.lastIndex(of: ":").map { String(reference[$0...].dropFirst()) } ?? ""
    }
}
