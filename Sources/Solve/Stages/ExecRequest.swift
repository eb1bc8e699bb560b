// What a worker is asked to build.
package import Digests
package import Images
package import Scheduling

/// One stage to run, with everything that its result depends on.
package struct ExecRequest: Sendable {
    package let stage: StageIndex
    package let title: StageTitle
    package var digest: StageDigest?
    package let work: StageWork
    /// What it is built on.
    package var parent: StageContent
    /// The content of stages that it reads.
    package var sources: [StageIndex: StageContent]
    /// Whether the result is remembered on the node under the digest.
    package var isRemembered: Bool
    /// What names the step beside its work, digests filled in: whoever is given the order finds `digest` again.
    package var origins: StepOrigins?
    /// By diff id, the nodes that have a layer which no repo has.
    package var holders: [BlobDigest: [Scheduler.NodeID]]
    /// What its contents miss; the order can't be run before `filled(by:)`.
    package var awaited: [AwaitedLayer]
    /// The step runs whatever caches hold, and its result replaces theirs.
    package var ignoresCache = false
    /// The least `StepRecord.refreshedAt` of its result, cached or built. With `ignoresCache` it is the time of this refresh.
    package var refreshedAt: Int64 = 0
    /// The client sends that of the step's inputs, and the node adds the step's own.
    package var taint = StepTaint()
    /// The client has `--cache-from`, and answers a node's lookups in it.
    package var hasCacheImports = false
    /// The nodes' remote cache has failed this build, which does not wait for it on a second node.
    package var skipsRemoteCache = false
    /// One for each of its caches.
    package var cacheNeeds: [CacheMountNeed] = []
    /// Stands for the writes to its caches in its content key: equal layers below it do not mean equal files there.
    package var cacheSalt: BlobDigest?
    /// It is set only for a step with cache mounts, like `invocation`.
    package var layerOrigins = LayerOrigins()
    /// Identifies the client's command. All targets of a bake have the same one.
    package var invocation: BlobDigest?
    /// The ID under which this run's writes are recorded. It is not sent: the host that runs the step draws it.
    package var cacheWrite: BlobDigest?
    /// These caches hold only what its writers left. They are not sent: the host sets them when it repeats the step.
    package var coldCaches: Set<BlobDigest> = []
    /// No step of the build waits for this one, so its node need not hold the slot afterwards.
    package var isFinal = false
    package var introspection: Introspection?
    /// For `introspection`. It is not sent: a node calls the client back.
    package var terminal: TerminalExchange?

    package init(
        stage: StageIndex, title: StageTitle, digest: StageDigest?, work: StageWork, parent: StageContent,
        sources: [StageIndex: StageContent], isRemembered: Bool, origins: StepOrigins?,
        holders: [BlobDigest: [Scheduler.NodeID]] = [:], awaited: [AwaitedLayer] = []
    ) {
        self.stage = stage
        self.title = title
        self.digest = digest
        self.work = work
        self.parent = parent
        self.sources = sources
        self.isRemembered = isRemembered
        self.origins = origins
        self.holders = holders
        self.awaited = awaited
    }

    /// As `Stage.programPlatform`. It travels in `origins`.
    package var programPlatform: Platform? {
        work.process == nil ? nil : origins.flatMap { Platform(nameInDigests: $0.platform) }
    }

    /// The partition in which equal steps wait for each other. Protected refs of all repositories share a result, unless
    /// something of one repository went into it.
    package func sharer(in partition: String) -> String {
        let own = CachePartition(name: partition)
        return own.isProtected && taint.audience == .buildClass ? own.shared(in: own.buildClass).name : partition
    }
}
