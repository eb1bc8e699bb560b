// Scans clusters for the images that a cleanup must keep.
import Images
import Kubernetes
import Registry
import RegistryCleanup
import Tasks

extension ImagesInUse {
    private static let clustersAtOnce = 4

    /// Throws unless every cluster gave every list whole.
    init(scanning clusters: [ClusterScan], _ configuration: RegistryConfiguration) async throws {
        self.init()
        let uses = try await mapBounded(clusters, atOnce: Self.clustersAtOnce) {
            try await $0.uses(retrying: configuration.retryPolicy)
        }
        for use in uses.joined() { insert(use.image, user: use.object) }
    }
}
