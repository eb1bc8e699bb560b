// Connects the steps of a build without a mesh to its caches, and records what they did for the export.
package import Digests
package import Executor
package import Stages
import Synchronization

package final class LocalSteps: RemoteStepCache {
    private struct State {
        /// By a step's digest and result, its other keys. A build that starts over may get a second result, and the output key
        /// of the first must not name that.
        var aliases: [StageDigest: [RememberedStep: Set<StageDigest>]] = [:]
        var mounts: [CacheCopies.Place: MountUse] = [:]
    }

    private let imports: CacheImports
    package let mountAudience: BlobDigest?
    let caches: HostCaches
    private let memory: StepMemory
    private let state = Mutex(State())

    package init(_ imports: CacheImports, exports: [NamedCache], runner: NodeRunner) {
        let targets = exports.filter(\.hasMounts).map(\.endpoint)
        mountAudience = targets.isEmpty ? nil : MountExport.audience(of: targets)
        (self.imports, caches, memory) = (imports, runner.hostCaches, runner.memory.local)
    }

    var mounts: [MountUse] { state.withLock { Array($0.mounts.values) } }

    package func find(_ keys: [StageDigest], by scope: StepScope, where fits: (RememberedStep) -> Bool) async -> (
        key: StageDigest, result: StatedStep
    )? {
        await imports.find(keys, where: fits)
    }

    package func note(_ step: RememberedStep, as keys: [StageDigest], by scope: StepScope) {
        guard let digest = keys.first else { return }
        state.withLock { $0.aliases[digest, default: [:]][step, default: []].formUnion(keys.dropFirst()) }
    }

    package func restore(_ request: CacheRequest, for step: BlobDigest) async -> (name: String, bytes: Int64)? {
        for source in imports.sources where source.hasMounts {
            let mounts = MountImport(cache: source.endpoint, buildClass: source.buildClass, audience: mountAudience)
            if let restored = await mounts.restore(request, for: step, into: caches) { return restored }
        }
        return nil
    }

    package func note(_ use: MountUse) { state.withLock { $0.mounts[use.copy, default: use].add(use) } }

    /// The results that the build may have used for a step, each with all its known keys.
    func results(of digest: StageDigest) -> [CachedResult] {
        let noted = state.withLock { $0.aliases[digest] ?? [:] }
        // Another build of the server may have run it.
        let stored = memory.remembered([digest], by: .owner).values.map(\.step)
        return (stored + noted.keys + imports.results(of: digest).map(\.step)).map { step in
            var keys = noted[step, default: []].union([digest])
            for imported in keys.flatMap(imports.results) where imported.step == step {
                keys.formUnion(imported.keys.dropFirst())
            }
            return CachedResult(
                keys: [digest] + keys.subtracting([digest]).sorted().prefix(CacheEntry.keysMax - 1),
                stated: StatedStep(step, nil))
        }
    }

    /// Lets a later build without the flag find an imported result, if its layer was fetched.
    func keep(_ result: CachedResult) {
        guard imports.results(of: result.keys[0]).contains(where: { $0.step == result.step }) else { return }
        for key in result.keys { try? memory.remember(result.stated, as: key, by: .owner) }
    }
}
