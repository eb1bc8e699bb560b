// One image as a chart sees it: its name in werf.yaml, and the parts of its reference.
package import CommandSupport
package import Digests
import Images
package import Publishing
package import Reports

package struct ChartImage: Equatable, Sendable {
    /// "" for the nameless image.
    package let name: String
    let isFinal: Bool
    /// As the user wrote it.
    let repo: String
    let repository: RepositoryName
    var tag: String
    /// Of the manifest, or of the index of several platforms.
    let digest: BlobDigest
    /// The build's `--repo`, if a report names the image's stages.
    var stagesRepository: RepositoryName?

    package var reported: ReportedImage? {
        ReportedImage(name: name, tag: tag, manifest: digest, repository: stagesRepository ?? repository)
    }

    var displayName: String { name.isEmpty ? "~" : name }

    /// - Parameter reference: `REPO:TAG`.
    package init(name: String, isFinal: Bool, reference: String, digest: BlobDigest?) throws(UsageError) {
        let shown = name.isEmpty ? "~" : PrintableText.escaped(name)
        guard let digest else {
            throw UsageError("the image \(shown) has no digest, so it is in no registry: build it with --repo")
        }
        guard let parsed = try? ImageReference(reference), let tag = parsed.tag, parsed.digest == nil else {
            throw UsageError("the image \(shown) is named \(PrintableText.quoted(reference)), which is not REPO:TAG")
        }
        self.name = name
        self.isFinal = isFinal
        self.tag = tag
        self.digest = digest
        repo = String(reference.dropLast(tag.count + 1))
        repository = parsed.repository
    }

    /// The final images of a build.
    package static func finals(of records: [ImageRecord]) throws(UsageError) -> [ChartImage] {
        try records.filter(\.isFinal).map { record throws(UsageError) in
            try ChartImage(
                name: record.name, isFinal: true, reference: record.facts.name, digest: record.facts.manifestDigest)
        }
    }
}
