// Restores the cache mounts of a build without a mesh, and records their use for the export.
package import Digests
package import Executor
import Synchronization

/// A mount is restored from the first `--cache-from` that has a usable entry. Uses are collected in order, and exported
/// only when the build has finished.
package final class LocalCacheMounts: RemoteCacheMounts {
    private let imports: RemoteCacheImports
    package let mountAudience: BlobDigest?
    let caches: HostCacheMounts
    private let uses = Mutex<[MountUse]>([])

    package init(_ imports: RemoteCacheImports, exports: [NamedRemoteCache], caches: HostCacheMounts) {
        let targets = exports.filter(\.hasMounts).map(\.endpoint)
        mountAudience = targets.isEmpty ? nil : MountExport.audience(of: targets)
        self.imports = imports
        self.caches = caches
    }

    var mounts: [MountUse] { uses.withLock { $0 } }

    package func restore(_ request: CacheMountRequest, for step: BlobDigest) async -> (name: String, bytes: Int64)? {
        for source in imports.sources where source.hasMounts {
            let mounts = MountImport(cache: source.endpoint, partition: source.partition, audience: mountAudience)
            if let restored = await mounts.restore(request, for: step, into: caches) { return restored }
        }
        return nil
    }

    package func note(_ use: MountUse) {
        uses.withLock { uses in
            guard let index = uses.firstIndex(where: { $0.slot == use.slot }) else { return uses.append(use) }
            uses[index].add(use)
        }
    }
}
