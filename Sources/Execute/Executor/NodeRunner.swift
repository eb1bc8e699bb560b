// Makes layers on this node: mounts what lies below, runs or copies, and keeps the difference.
package import BlobStore
package import Digests
package import Fetching
import Images
package import Linux
package import Reports
import Sandbox
package import Stages
import SystemPackage
import Tasks

package struct NodeRunner: StageRunner {
    let store: Store
    let fetcher: LayerFetcher
    let runtimes: RuntimeChoice
    let inputs: any StageInputs
    let policy: StepPolicy
    let scope: StepScope
    package var memory: StepMemory
    package let temporaries: TemporaryDirectories
    package let hostCaches: HostCaches
    let threads: BlockingThreads
    let stateRoot: String
    let mountPoints: MountPoints
    let freeSpace: FreeSpaceWatch
    let hostCheck: OnceValue<Void>
    let flights: KeyedFlights<StepFlight>

    /// What the runners of one process share, so that equal steps of its builds run once.
    package struct Shared: Sendable {
        let mountPoints = MountPoints()
        let hostCheck = OnceValue<Void>()
        let flights = KeyedFlights<StepFlight>()
        let temporaries: TemporaryDirectories
        let caches: HostCaches

        package init(store: Store, peers: (any CachePeers)? = nil) {
            (temporaries, caches) = (TemporaryDirectories(store: store), HostCaches(store: store, peers: peers))
        }
    }

    package init(
        store: Store, fetcher: LayerFetcher, runtimes: RuntimeChoice, inputs: any StageInputs,
        threads: BlockingThreads, stateRoot: String, policy: StepPolicy = .owner, witness: (any StepWitness)? = nil,
        shared: Shared? = nil
    ) {
        self.store = store
        self.fetcher = fetcher
        self.runtimes = runtimes
        self.inputs = inputs
        (self.policy, scope) = (policy, .owner)
        memory = StepMemory(store: store, witness: witness)
        self.threads = threads
        self.stateRoot = stateRoot
        freeSpace = store.freeSpace
        let shared = shared ?? Shared(store: store)
        (mountPoints, temporaries) = (shared.mountPoints, shared.temporaries)
        (hostCheck, flights, hostCaches) = (shared.hostCheck, shared.flights, shared.caches)
    }

    private init(_ other: NodeRunner, inputs: any StageInputs, policy: StepPolicy, scope: StepScope) {
        (store, fetcher, runtimes) = (other.store, other.fetcher, other.runtimes)
        (memory, hostCheck, temporaries) = (other.memory, other.hostCheck, other.temporaries)
        (threads, stateRoot, mountPoints) = (other.threads, other.stateRoot, other.mountPoints)
        (flights, freeSpace, hostCaches) = (other.flights, other.freeSpace, other.hostCaches)
        self.inputs = inputs
        self.policy = policy
        self.scope = scope
    }

    /// The same node for stages of somebody else's build.
    package func taking(
        _ inputs: any StageInputs, under policy: StepPolicy, scope: StepScope
    ) -> NodeRunner { NodeRunner(self, inputs: inputs, policy: policy, scope: scope) }

    package func remembered(_ steps: [StageDigest]) async -> [StageDigest: RememberedStep] {
        memory.remembered(steps, by: scope).mapValues(\.step)
    }

    @concurrent package func caches(_ query: CacheQuery) async -> CacheReport {
        await withTaskExecutorPreference(threads) { hostCaches.answer(query, for: scope.buildClass) }
    }

    @concurrent package func run(
        _ order: StageOrder, report: @escaping @Sendable (BuildEvent) -> Void, began: @Sendable () -> Void
    ) async throws -> StageResult {
        let keys = await keys(of: order)
        return try await singleFlight(keys) {
            if let result = await cached(keys, peers: nil) { return result }
            began()
            return try await execute(order, keys, peers: nil, report: report)
        }
    }

    /// Runs a step that `cached` did not find, and keeps its result.
    @concurrent package func execute(
        _ order: StageOrder, _ keys: StepKeys, peers: (any PeerStepCaches)?,
        report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> StageResult {
        // Its empty result would stand for the command's in the cache.
        guard order.introspection != .stage || order.digest == nil else {
            throw BuildingError("a request for a shell must not have a digest")
        }
        try hostCheck.value { try store.requireHostForSteps() }
        let (start, order) = (ContinuousClock.now, order.withCacheWrite)
        let made: Made
        do {
            made = try await withTaskExecutorPreference(threads) {
                do { return try await make(order, keys, peers, isTraced: false, report: report) } catch is NeedsTracing
                {
                    report(.stageOutput(order.title, line: NeedsTracing.notice, isError: false))
                    return try await make(order, keys, peers, isTraced: true, report: report)
                }
            }
        } catch StoreError.absentLayer(let layer) {
            throw LostLayer(inStore: layer)
        } catch  where !(error is CancellationError) {
            if error is any MissedLayer || error is CacheUnavailable { throw error }
            let text = order.title.place.isEmpty ? "\(error)" : "\(order.title.place): \(error)"
            throw StageTrouble(error, text) ?? BuildingError(text)
        }
        try memory.keep(made.step, as: made.keys, by: scope)
        var result = StageResult(
            layer: made.step.layer, pulledFrom: made.pulledFrom, duration: start.duration(to: .now),
            statement: order.digest.flatMap { memory.statement(of: made.step, as: $0, by: scope) },
            isCached: made.isCached)
        result.cacheWrite = made.step.cacheWrite
        result.cacheMoveTime = await withTaskExecutorPreference(threads) {
            hostCaches.moveTime(after: order, for: scope.buildClass)
        }
        return result
    }

    /// `keys`: those under which this host keeps the result.
    private typealias Made = (step: RememberedStep, keys: [StageDigest], isCached: Bool, pulledFrom: BaseSource?)

    private func make(
        _ order: StageOrder, _ keys: StepKeys, _ peers: (any PeerStepCaches)?, isTraced: Bool,
        report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> Made {
        if let problem = order.programPlatform.flatMap(HostPlatforms.problem(running:)) { throw problem }
        // Made while the layers are fetched and mounted.
        if let process = order.work.process { ownNetworks(for: process)?.prepare() }
        let place = try StagePlace(
            in: store, mountPoints: mountPoints, users: order.work.process == nil ? nil : policy.users,
            isTraced: isTraced)
        defer {
            freeSpace.sample()
            place.remove(on: threads)
        }
        let lookup = StepLookup(memory: memory, scope: scope, peers: peers)
        let mountKey = try await MountKey(keys, inputs: inputs) {
            try await mount($0, order, place, for: nil, report: report)
        }
        let allKeys = keys.keys + [mountKey?.digest].compactMap(\.self)
        if let (step, isOwn) = await mountKey?.result(in: lookup) { return (step, isOwn ? allKeys : [], true, nil) }
        let supplied = order.work.needsNothingBelow ? nil : try await fetcher.layers(of: order.parent, report: report)
        guard supplied?.diffIDs.count ?? 0 < Manifest.layersMax else {
            throw BuildingError(
                "an image can have at most \(Manifest.layersMax) layers, and this stage would exceed that: combine "
                    + "instructions")
        }
        let lower = try place.lowerPaths(of: supplied?.diffIDs ?? [])
        let base: StepBase = supplied.map { .chain(.chain($0.diffIDs)) } ?? .anything
        var copies: CopyCache?
        if !keys.keys.isEmpty, case .copy(let work) = order.work, case .stage(let index) = work.source {
            let source = try await mount(index, order, place, for: nil, report: report)
            copies = CopyCache(work, of: keys.order, on: base, source: source, lookup: lookup)
        }
        if let step = await copies?.resultBeforeCopy() { return (step, allKeys, true, supplied?.pulledFrom) }
        let delta = try await place.confirmingLayers {
            try await fill(on: lower, order, keys, place, copying: copies?.source, report: report)
        }
        if order.introspection == .stage { return (RememberedStep(layer: nil, on: base), [], false, nil) }
        var (step, isCached) = try await result(of: keys.order, in: place, on: base, copies, delta)
        step.cacheWrite = order.cacheWrite
        return (step, allKeys, isCached, supplied?.pulledFrom)
    }

    private func fill(
        on lower: [String], _ order: StageOrder, _ keys: StepKeys, _ place: StagePlace, copying source: RootDirectory?,
        report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> DeltaCopy? {
        switch order.work {
        case .run(let work):
            try await place.withRoot(on: lower, for: place.users) {
                try await run(work, order, $0, on: lower, place, report: report)
            }
        case .copy(let work):
            var source = source
            if source == nil, !work.source.isContext, !work.patterns.isEmpty {
                source = try await root(of: work.source, patterns: work.patterns, order, place, report: report)
            }
            return try await CopyStep(runner: self, work: work, order: keys.order, place: place, source: source).run(
                on: lower)
        case .makeDirectory(let path, let owner):
            try await place.withRoot(on: lower) { try RootDirectory(path: $0).makeDirectory(path, user: owner) }
        case .stapel(let work): try await stapel(work, order, on: lower, place, report: report)
        case .config, .base, .collect:
            throw BuildingError("stage \(order.title) has nothing to run")
        }
        return nil
    }

    /// The files behind a source, as a directory of this host that lives as long as `place`. Those of a stage have the
    /// owners that `users` see, so that they can be mounted into a step.
    func root(
        of source: ContentSource, patterns: [String], _ order: StageOrder, _ place: StagePlace,
        for users: StepUsers? = nil, report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> RootDirectory {
        switch source {
        case .scratch: return try RootDirectory(path: place.makeFolder("empty").string)
        case .context: return try root(of: .sources(patterns), order, place)
        case .directory(let name): return try root(of: .directory(name, patterns: patterns), order, place)
        case .stage(let index): return try await mount(index, order, place, for: users, report: report).root
        }
    }

    /// The files of `key`, in a directory that lives as long as `place`.
    func root(of key: ContextKey, _ order: StageOrder, _ place: StagePlace) throws -> RootDirectory {
        let directory = place.unusedPath("context")
        try inputs.snapshot(of: order.stage, key).write(into: directory)
        return try RootDirectory(path: directory.string)
    }

    private func mount(
        _ stage: StageIndex, _ order: StageOrder, _ place: StagePlace, for users: StepUsers?,
        report: @escaping @Sendable (BuildEvent) -> Void
    ) async throws -> MountedStage {
        guard let content = order.sources[stage] else {
            throw BuildingError("stage \(order.title) depends on a stage that was not built")
        }
        let layers = try await fetcher.layers(of: content, report: report).diffIDs
        return try MountedStage(layers, of: store.layers, in: place, for: users)
    }
}
