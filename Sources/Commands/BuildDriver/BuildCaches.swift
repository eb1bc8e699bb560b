// The remote caches of one build: those of its flags, and that of its mesh's nodes.
import BlobExchange
import BuildInputs
import CommandSupport
import Digests
import DockerFlags
import Executor
import Fetching
import Images
import MeshAccess
import NodeState
import Registry
import RemoteCaching
import RemoteExecution
import Reports
import Settings
import Solver
import Stages
import SystemPackage
import Tasks

struct BuildCaches: Sendable {
    /// Knows the layers that only a remote cache has.
    let fetcher: LayerFetcher
    let runner: NodeRunner
    let lookups: [any RemoteStepLookup]
    private let environment: BuildEnvironment
    private let imports: CacheImports
    private let exports: [NamedCache]
    private let inputs: InputTable
    private let mesh: MeshBuild?
    /// Nil on a mesh, where only nodes' results are cached, and without flags.
    private let local: LocalSteps?

    init(
        _ flags: BuildOptions, _ fetcher: LayerFetcher, _ inputs: InputTable, mesh: MeshBuild?,
        _ environment: BuildEnvironment
    ) {
        let warnings = DistinctWarnings { environment.report(.warning($0)) }
        flags.caches.warnings.forEach(warnings.warn)
        let host = CacheHost(
            store: environment.store, threads: environment.threads,
            trust: mesh.map { .client($0.client.verdicts.acceptsCached) } ?? .writers,
            now: { Clock.seconds }, warn: warnings.warn, report: environment.report)
        func open(_ address: CacheAddress) -> NamedCache {
            var cache = NamedCache(
                CacheEndpoint(Self.storage(address.place, flags.cacheOwner, environment.client), on: host),
                buildClass: mesh?.client.settings.buildClass ?? address.buildClass ?? "")
            (cache.hasAllSteps, cache.hasMounts) = (address.hasAllSteps, address.hasMounts)
            return cache
        }
        for case .registry(let repository, _) in flags.caches.exports.map(\.place) {
            environment.client.expectPush(to: repository)
        }
        (imports, exports) = (CacheImports(flags.caches.imports.map(open)), flags.caches.exports.map(open))
        var readers: [any RemoteStepLookup & CachedLayers] = []
        if let mesh { readers.append(mesh.remoteCache) }
        if !flags.caches.imports.isEmpty { readers.append(imports) }
        var fetcher = fetcher
        (fetcher.remoteCaches, lookups) = (readers, readers)
        var runner = environment.host.runner(inputs, fetcher)
        local =
            mesh != nil || readers.isEmpty && exports.isEmpty
            ? nil : LocalSteps(imports, exports: exports, runner: runner)
        runner.memory.remote = local
        (self.fetcher, self.runner, self.inputs) = (fetcher, runner, inputs)
        (self.mesh, self.environment) = (mesh, environment)
    }

    private static func storage(_ place: CacheAddress.Place, _ owner: (any BuildCaller)?, _ client: RegistryClient)
        -> any CacheStorage
    {
        switch place {
        case .registry(let repository, let tag): RegistryStorage(repository, scope: tag, client: client)
        case .directory(let directory):
            LayoutStorage(
                owner?.cacheLayout(directory) ?? CacheDirectory(FilePath(directory.path), tag: directory.tag),
                name: directory.path,
                keepsEntries: !directory.isReset)
        }
    }

    /// Exports after the outputs, whose blobs it mounts. A failed build exports nothing: a later step may have rejected the
    /// contents of an earlier one.
    func finish(_ outcome: BuildOutcome) async {
        imports.warnOfEmptySources()
        guard outcome.failure == nil, local != nil || !exports.isEmpty else { return }
        let task = Task(executorPreference: environment.threads) {
            let used = await usedSteps(of: outcome.images)
            let repo = environment.repos.isLocal ? nil : try? environment.repos.repository()
            for target in exports {
                await CacheExport(to: target, imports: imports, images: environment.export(from: fetcher), repo: repo)
                    .run(used, local)
            }
        }
        environment.signals.call { task.cancel() }
        await task.value
    }

    private func usedSteps(of images: [SolvedImage]) async -> UsedSteps {
        if let local { return UsedSteps(images, local) }
        let used = UsedSteps(images, signed: await signedResults(of: UsedSteps.digests(of: images)), imports)
        if used.unrecordedCount > 0 {
            environment.report(
                .warning(
                    "--cache-to leaves out \(used.unrecordedCount) steps: on a mesh it takes only what a node has built for this class"
                ))
        }
        return used
    }

    /// From the nodes' stores, which have the signature of a result's builder and its time of refresh.
    private func signedResults(of steps: [StageDigest]) async -> [StageDigest: [StatedStep]] {
        guard let mesh else { return [:] }
        let (build, nodes) = (mesh.remoteBuild(fetcher, inputs), mesh.nodes.holders)
        let answers = try? await mapBounded(nodes, atOnce: max(nodes.count, 1)) {
            (try? await build.results(of: steps, at: $0.address)) ?? [:]
        }
        var (results, holders) = ([StageDigest: [StatedStep]](), [BlobDigest: [String]]())
        for (node, answer) in zip(nodes, answers ?? []) {
            for (digest, stated) in answer where stated.statement?.buildClass == build.buildClass {
                results[digest, default: []].append(stated)
                if let layer = stated.step.layer { holders[layer.diffID, default: []].append(node.name) }
            }
        }
        for (layer, names) in holders { mesh.layers.note(names, have: layer) }
        return results
    }
}
