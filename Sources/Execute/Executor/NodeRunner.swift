// Builds layers on this host: it mounts the input layers, runs or copies, and stores the difference.
package import BlobStore
package import Digests
package import Fetching
import Images
import Layers
package import Linux
package import Reports
import Sandbox
package import Stages
import SystemPackage
import Tasks

/// `NodeRunner` gives the result of a step from the cache, or builds it and saves its record. `taking` derives a runner
/// for another build's inputs, policy and scope.
package struct NodeRunner: StageRunner {
    let store: Store
    package private(set) var fetcher: LayerFetcher
    let runtimes: RuntimeChoice
    private(set) var inputs: any StageInputs
    private(set) var policy: StepPolicy
    private(set) var scope: StepScope
    /// False for the steps that a node runs for others.
    private(set) var mayMountHostPaths = true
    package var steps: StepStore
    /// The remote caches that running steps are looked up in.
    package var stepSources: [any StepSource] = []
    package var remoteMounts: (any RemoteCacheMounts)?
    /// It is called with the taint of the files that a step finds in its cache mounts.
    var noteMountTaint: @Sendable (StepTaint) -> Void = { _ in }
    package let hostCaches: HostCacheMounts
    let threads: BlockingThreads
    let stateRoot: String
    let mountPoints: MountPoints
    let freeSpace: FreeSpaceWatch
    let hostCheck: OnceValue<Void>
    let flights: SingleFlight<StepFlight>
    let outlines: ChainOutlines

    /// `Shared` holds what the runners of one process share, so that equal steps of its builds run once.
    package struct Shared: Sendable {
        let mountPoints = MountPoints()
        let hostCheck = OnceValue<Void>()
        let flights = SingleFlight<StepFlight>()
        let outlines = ChainOutlines()
        let caches: HostCacheMounts

        package init(_ caches: HostCacheMounts) { self.caches = caches }
    }

    package init(
        store: Store, fetcher: LayerFetcher, runtimes: RuntimeChoice, inputs: any StageInputs,
        threads: BlockingThreads, stateRoot: String, partition: String = "", policy: StepPolicy = .owner,
        witness: (any StepSigner)? = nil,
        shared: Shared? = nil
    ) {
        self.store = store
        self.fetcher = fetcher
        self.runtimes = runtimes
        self.inputs = inputs
        self.policy = policy
        scope = StepScope(partition: partition)
        self.threads = threads
        self.stateRoot = stateRoot
        freeSpace = store.freeSpace
        let shared = shared ?? Shared(HostCacheMounts(store: store))
        steps = StepStore(store: store, witness: witness, refreshes: shared.caches.records.refreshes)
        mountPoints = shared.mountPoints
        hostCheck = shared.hostCheck
        flights = shared.flights
        hostCaches = shared.caches
        outlines = shared.outlines
    }

    /// Returns a runner on the same store for the stages of another build.
    package func taking(_ inputs: any StageInputs, under policy: StepPolicy, scope: StepScope) -> NodeRunner {
        var runner = self
        runner.inputs = inputs
        runner.policy = policy
        runner.fetcher = fetcher(under: policy)
        runner.scope = scope
        runner.mayMountHostPaths = scope == .owner
        return runner
    }

    package func fetcher(under policy: StepPolicy) -> LayerFetcher {
        var fetcher = self.fetcher
        fetcher.blobs = policy.downloader(fetcher.blobs)
        return fetcher
    }

    package func remembered(_ steps: [StageDigest]) async -> [StageDigest: StepRecord] {
        self.steps.records(steps, by: scope)
    }

    @concurrent package func caches(_ query: CacheMountQuery) async -> CacheMountReport {
        await withTaskExecutorPreference(threads) { hostCaches.answer(query, for: scope) }
    }

    @concurrent package func run(
        _ order: ExecRequest, report: @escaping @Sendable (BuildEvent) -> Void, began: @Sendable () -> Void
    ) async throws -> StageResult {
        let cache = await cache(for: order)
        return try await singleFlight(cache) {
            if let result = await cached(cache) { return result }
            began()
            return try await execute(order, cache, report: report)
        }
    }

    /// Runs a step that `cached` did not find, and keeps its result.
    @concurrent package func execute(
        _ order: ExecRequest, _ cache: StepCache, report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> StageResult {
        // Its empty result would stand for the command's in the cache.
        guard order.introspection != .stage || order.digest == nil else {
            throw BuildingError("a request for a shell must not have a digest")
        }
        try hostCheck.value { try store.requireHostForSteps() }
        let start = ContinuousClock.now
        let order = order.withCacheWrite
        var runner = self
        runner.noteMountTaint = cache.add(taint:)
        let made: Built
        do {
            made = try await withTaskExecutorPreference(threads) { [runner] in
                try await StepAttempts.run(order, report: report) {
                    try await runner.make($0, cache, isTraced: $1, report: report)
                }
            }
        } catch StoreError.absentLayer(let layer) {
            throw LostLayer(inStore: layer)
        } catch  where !(error is CancellationError) {
            if error is any MissedLayer || error is CacheMountUnavailable { throw error }
            let text = order.title.place.isEmpty ? "\(error)" : "\(order.title.place): \(error)"
            throw TransientStageError(error, text) ?? BuildingError(text)
        }
        let record = try steps.saveOwn(made.record, as: made.keys, by: scope)
        if order.ignoresCache { steps.noteRefresh(by: record, in: scope) }
        if !made.isCached { cache.share(record) }
        var result = StageResult(
            record, statement: order.digest.flatMap { steps.sign(record, as: $0, by: scope) },
            duration: start.duration(to: .now), isCached: made.isCached)
        result.pulledFrom = made.pulledFrom
        result.cacheMoveTime = await withTaskExecutorPreference(threads) {
            hostCaches.moveTime(after: order, for: scope.partition)
        }
        return result
    }

    /// This host saves the record under `keys`. The key of a cache hit has a record already.
    private typealias Built = (record: StepRecord, keys: [StageDigest], isCached: Bool, pulledFrom: BaseSource?)

    private func make(
        _ order: ExecRequest, _ cache: StepCache, isTraced: Bool, report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> Built {
        if let problem = order.programPlatform.flatMap(HostPlatforms.problem(running:)) { throw problem }
        // The network is created while the layers are fetched and mounted.
        if let process = order.work.process { policy.ownNetworks(for: process)?.prepare() }
        let place = try StagePlace(
            in: store, mountPoints: mountPoints, users: order.work.process == nil ? nil : policy.users,
            isTraced: isTraced, ctimes: order.work.mounts.contains { $0.cacheID != nil } ? .new : .any)
        defer {
            freeSpace.sample()
            place.remove(on: threads)
        }
        let mountKey = try await MountKey.of(cache, inputs: inputs) {
            try await mount($0, order, place, for: nil, report: report)
        }
        if let mountKey, let expected = cache.order.step(making: nil),
            let found = await cache.find([mountKey], where: { $0.base == expected.base })
        {
            return (cache.record(reusing: found), cache.mayKeep(found) ? cache.keys : [], true, nil)
        }
        let below = LayersBelow(cache.order, in: place, of: self, report: report)
        var copies: CopyCache?
        if !cache.keys.isEmpty, case .copy(let work) = order.work, case .stage(let index) = work.source {
            try await below.paths()
            let source = try await mount(index, order, place, for: nil, report: report)
            copies = CopyCache(work, cache, on: below.base, source: source)
        }
        if let record = await copies?.resultBeforeCopy() { return (record, cache.keys, true, below.pulledFrom) }
        let stored = try await place.confirmingLayers {
            try await fill(on: below, order, cache, place, copying: copies?.source, report: report)
        }
        if order.introspection == .stage { return (StepRecord(layer: nil, on: below.base), [], false, nil) }
        let layer = StepLayer(cache: cache, place: place, base: below.base, mountKey: mountKey)
        var (record, isCached) = try await layer.record(of: stored, copies)
        below.keepOutline(with: record.layer)
        record.cacheWrite = order.cacheWrite
        return (record, isCached ? cache.keys : record.keys, isCached, below.pulledFrom)
    }

    /// Gives a layer that the step has added to the store itself. Any other is in `place.upper`.
    private func fill(
        on below: LayersBelow, _ order: ExecRequest, _ cache: StepCache, _ place: StagePlace,
        copying source: RootDirectory?, report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> LayerSummary? {
        switch order.work {
        case .run(let work):
            try await RunStep(runner: self, work: work, order: order, place: place, report: report).run(
                on: below.paths())
        case .copy(let work):
            var source = source
            if source == nil, !work.source.isContext, !work.patterns.isEmpty {
                source = try await root(of: work.source, patterns: work.patterns, order, place, report: report)
            }
            return try await CopyStep(runner: self, work: work, order: cache.order, place: place, source: source).run(
                on: below)
        case .makeDirectory(let path, let owner):
            try await place.withRoot(on: below.paths()) { try RootDirectory(path: $0).makeDirectory(path, user: owner) }
        case .stapel(let work):
            try await StapelStep(runner: self, order: order, place: place, report: report).run(work, on: below.paths())
        case .config, .base, .collect:
            throw BuildingError("stage \(order.title) has nothing to run")
        }
        return nil
    }

    func warmRuntime() async throws -> Runtime {
        let runtime = try runtimes.runtime()
        await runtime.warmUp(
            workDirectory: store.work.path.string, stateRoot: stateRoot, cache: RuntimeState.directory)
        return runtime
    }

    /// Returns the files of a source, in a directory that lives as long as `place`.
    func root(
        of source: ContentSource, patterns: [String], _ order: ExecRequest, _ place: StagePlace,
        report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> RootDirectory {
        switch source {
        case .scratch: return try RootDirectory(path: place.makeFolder("empty").string)
        case .context: return try root(of: .sources(patterns), order, place)
        case .directory(let name): return try root(of: .directory(name, patterns: patterns), order, place)
        case .stage(let index): return try await mount(index, order, place, for: nil, report: report).root
        }
    }

    /// Returns the files of `key`, in a directory that lives as long as `place`.
    func root(of key: ContextKey, _ order: ExecRequest, _ place: StagePlace) throws -> RootDirectory {
        let directory = place.unusedPath("context")
        try inputs.snapshot(of: order.stage, key).tree.write(into: directory)
        return try RootDirectory(path: directory.string)
    }

    func mount(
        _ stage: StageIndex, _ order: ExecRequest, _ place: StagePlace, for users: StepUsers?,
        report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> MountedStage {
        guard let content = order.sources[stage] else {
            throw BuildingError("stage \(order.title) depends on a stage that was not built")
        }
        let layers = try await fetcher.layers(of: content, report: report).diffIDs
        return try MountedStage(layers, of: store.layers, in: place, for: users)
    }
}
