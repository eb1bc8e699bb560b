// The `managed-image-` tags: images whose stages cleanup keeps by git history, whether or not werf.yaml has them.
package import Publishing
import Solver

package struct ManagedImages: Sendable {
    private let meta: MetaRepo
    private let deleter: VendorDeleters
    /// The primary repo's tags, and the meta repo's. Cleanup reads both.
    private var listings: [(markers: MarkerImages, tags: [String])]

    /// Lists the repos.
    package init(_ meta: MetaRepo, deleter: VendorDeleters) async throws {
        self.meta = meta
        self.deleter = deleter
        listings = [(meta.primary, try await meta.primary.tags())]
        try await meta.verify(among: listings[0].tags)
        if meta.isSeparate { listings.append((meta.markers, try await meta.markers.tags())) }
    }

    /// Sorted. The nameless image has the empty name.
    package var names: [String] { Set(listings.flatMap(\.tags).compactMap(ServiceTags.managedImageName)).sorted() }

    package func add(_ name: String) async throws {
        let tag = ServiceTags.managedImage(name)
        guard listings.last?.tags.contains(tag) != true else { return }
        try await meta.ensureMarker()
        try await meta.markers.put(tag, labels: [:])
    }

    /// A name that is not managed is no error.
    package func remove(_ name: String) async throws {
        let tag = ServiceTags.managedImage(name)
        for (markers, tags) in listings where tags.contains(tag) {
            try await deleter.authenticate()
            try await deleter.deleteMarker(tag, of: markers)
        }
    }
}
