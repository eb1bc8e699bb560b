// Finds where a project's service tags are kept, and checks werf 3's marker for that (MetaRepo.md).
package import Images
import Registry
import Solver
import Stages
import Synchronization
import Tasks

/// The meta repo holds the `managed-image-`, `meta-`, `custom-tag-meta-` and `cleanup` tags. It is `--meta-repo`, or
/// else the primary repo.
package final class MetaRepo: Sendable {
    package let markers: MarkerImages
    package let primary: MarkerImages
    private let isMarked = Atomic(false)
    private let markerWrites = SingleFlight<String>()

    package static let markerPrefix = "werf-meta-repo-marker-"
    package static let addressLabel = "metarepoaddress"

    /// - Parameter repository: `--meta-repo`.
    package init(_ repository: RepositoryName?, of primary: MarkerImages) {
        self.primary = primary
        markers = MarkerImages(
            client: primary.client, repository: repository ?? primary.repository, project: primary.project,
            platform: primary.platform, now: primary.now)
    }

    package var repository: RepositoryName { markers.repository }

    package var isSeparate: Bool { markers.repository != primary.repository }

    /// A project's name is always a valid part of a tag.
    package var markerTag: String { Self.markerPrefix + primary.project }

    /// Throws if a marker names another meta repo. One repo holds one project, so the marker of any project counts.
    ///
    /// - Parameter names: the primary repo's tags.
    package func verify(among names: [String]) async throws {
        for tag in names where tag.utf8.starts(with: Self.markerPrefix.utf8) {
            if tag == markerTag, isMarked.load(ordering: .relaxed) { continue }
            try await verify(tag)
        }
    }

    private func verify(_ tag: String) async throws {
        let name = "\(primary.repository):\(tag)"
        let labels = try await primary.labels(at: tag) ?? [:]
        guard let marked = labels[Self.addressLabel].flatMap({ try? RepositoryName($0) }) else {
            throw PublishingError(
                "the meta repo marker \(name) names no repository in its label \(Self.addressLabel): delete it with "
                    + "`weft meta-repo detach`")
        }
        guard marked != repository else {
            if tag == markerTag { isMarked.store(true, ordering: .relaxed) }
            return
        }
        let fact = "the service tags of \(primary.repository) are kept in \(marked), according to the tag \(tag)"
        if isSeparate { throw PublishingError("\(fact), but --meta-repo is \(repository): pass --meta-repo=\(marked)") }
        throw PublishingError("\(fact): pass --meta-repo=\(marked)")
    }

    /// Call it before each write to `markers`: a cleanup that misses a meta repo deletes the images that it protects.
    package func ensureMarker() async throws {
        guard isSeparate else { return }
        try await markerWrites.run(markerTag) {
            guard !isMarked.load(ordering: .relaxed) else { return }
            if try await primary.exists(markerTag) { return try await verify(markerTag) }
            try await primary.put(markerTag, labels: [Self.addressLabel: address, StageLabel.versionName: "weft"])
            isMarked.store(true, ordering: .relaxed)
        }
    }

    /// werf compares the label as text, with go-containerregistry's name for Docker Hub.
    private var address: String {
        repository.registry == RepositoryName.dockerHub ? "index." + repository.description : repository.description
    }
}
