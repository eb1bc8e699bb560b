// Gives the images of named contexts that are in no registry: linked targets and OCI layouts.
import BlobStore
import BuildDriver
import BuildInputs
import CommandSupport
import Digests
import DockerFlags
import DockerOutputs
import Fetching
import Images
import Linux
import Publishing
import Stages
import SystemPackage

struct ContextImages: Sendable {
    let contexts: [String: NamedContextAddress]
    let caller: (any BuildCaller)?
    let facts: FactCollector
    let host: BuildHost
    /// The caller is one of several that a server keeps apart.
    let isConfined: Bool

    func image(ofContext name: String, for platform: Platform, target: Platform) async throws -> BaseImage {
        guard case .layout(let address)? = contexts[name] else {
            guard let image = try await caller?.linkedImage(named: name, for: platform, target: target) else {
                throw UsageError("there is no linked target \"\(name)\"")
            }
            // The other build may end, and release them, before this one has written its outputs.
            try host.store.pins.leaseLayers(image.config.diffIDs)
            try host.store.pins.leaseBlobs(image.base?.manifest.layers.map(\.digest) ?? [])
            return try BaseImage(linking: image)
        }
        do {
            let (root, layout) = try open(address)
            let image = try await withTaskExecutorPreference(host.threads) {
                try await layout.image(at: root, for: platform, named: name)
            }
            facts.note([.layout((try? ImageReference(name)) ?? image.reference, platform, root)], target: target)
            return image
        } catch  where !(error is CancellationError) {
            throw UsageError("--build-context \(name): cannot use the OCI layout: \(error)")
        }
    }

    private func open(_ address: LayoutAddress) throws -> (root: BlobDigest, LayoutImport) {
        if let caller {
            guard let root = address.digest else { throw UsageError("its address has no digest: add @sha256:DIGEST") }
            var layout = LayoutImport(into: host.store) { try await caller.read($0, inLayout: address.place, $1) }
            layout.readsAll = isConfined
            return (root, layout)
        }
        let layout = LayoutImport(into: host.store) { try LayoutDirectory(FilePath(address.place)).read($0, $1) }
        return (try address.digest ?? OCILayout.digest(of: address.tag, in: FilePath(address.place)), layout)
    }
}
