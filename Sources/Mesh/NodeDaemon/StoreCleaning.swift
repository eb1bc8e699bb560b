// Runs the garbage collection of this host's store, for the command line and for a node.
package import BlobStore
import CommandSupport
import Executor
import FoundationEssentials
import Publishing
import RegistryServer
import Reports
package import Settings
import Stages
package import SystemPackage

/// `StoreCleaning` gives the cleaner everything that keeps content alive: tags, the images in the node's registry, and
/// the layers of step records.
package struct StoreCleaning: Sendable {
    private let store: Store
    /// Repos of the node's registry whose images can be had again.
    private let caches: [RepoPattern]
    private let manifests = ManifestParts()

    package init(_ store: Store, caches: [RepoPattern]) {
        self.store = store
        self.caches = caches
    }

    /// A folder that is none of a store is not made into one. What killed processes left is cleared away first, unless
    /// one only looks.
    package init(existing root: FilePath, isDryRun: Bool, log: @escaping @Sendable (String) -> Void) throws {
        try StoreVersion.check(root)
        guard FileManager.default.fileExists(atPath: root.appending("layers").string) else {
            throw UsageError("\(root) is not a weft store: specify one with --backend-storage-path")
        }
        store = try Store(root: root, log: log)
        // Only the node's config says which there are.
        caches = []
        guard !isDryRun else { return }
        try RuntimeState.reapDead(of: store) { event in
            if case .warning(let text) = event { log(text) }
        }
    }

    /// Nil while another process cleans the store.
    package func clean(_ request: CleaningRequest, checkpoint: () throws -> Void = {}) throws -> CleaningReport? {
        let pushed = RegistryClaims(
            StoredContents(store: store), manifests, caches: caches, now: Clock.milliseconds() / 1_000)
        let cleaner = StoreCleaner(
            store, owners: [TagClaims(store), pushed], layersOfStep: { StepStore.layers(ofRecord: $0) })
        return try cleaner.clean(request, checkpoint: checkpoint)
    }

    package func close() { try? store.close() }
}
