// What all builds of one process share: the store, threads, and the means to run steps.
package import BlobStore
import CommandOptions
import CommandSupport
import Digests
package import Executor
import Fetching
import FoundationEssentials
import Images
package import Linux
package import Logging
import Reports
import Sandbox
import Stages
import SystemPackage
import Tasks

/// A server's callers share it, so it holds no flags, variables or credentials. Those are in `BuildEnvironment`.
package struct BuildHost: Sendable {
    package let store: Store
    package let threads: BlockingThreads
    package let logger: Logger
    package let runtimes: RuntimeChoice
    /// Why this host cannot run steps; nil when it can.
    let obstacle: String?
    let layerGate = SingleFlight<BlobDigest>()
    private let networks: BuildNetworks
    private let watchdog: StepWatchdog
    private let runners: NodeRunner.Shared

    init(_ flags: RepoOptions, runtime: String?, report: @escaping @Sendable (BuildEvent) -> Void) throws {
        var logger = Logger(label: "mesh")
        logger.logLevel = .error
        self.logger = logger
        networks = BuildNetworks { report(.warning($0)) }
        (store, obstacle) = try Self.openStore(flags, report)
        if obstacle == nil { try RuntimeState.makeDirectory() }
        try RuntimeState.reapDead(of: store, report)
        watchdog = StepWatchdog(stateRoot: RuntimeState.root(of: store.work.path))
        runtimes = RuntimeChoice(preferred: runtime, watchdog: watchdog) { report(.warning($0)) }
        runners = NodeRunner.Shared(HostCacheMounts(store: store))
        threads = BlockingThreads()
    }

    package var stateRoot: String { RuntimeState.root(of: store.work.path) }

    func runner(_ inputs: any StageInputs, _ fetcher: LayerFetcher, partition: String) -> NodeRunner {
        NodeRunner(
            store: store, fetcher: fetcher, runtimes: runtimes, inputs: inputs, threads: threads,
            stateRoot: stateRoot, partition: partition,
            policy: StepPolicy(network: .ownOrHost(networks), limits: StepLimits()), shared: runners)
    }

    /// Forgets that step networks could not be set up, so that the next build tries again.
    func retryNetworks() { networks.retry() }

    func close() async {
        await networks.end()
        watchdog.stop()
        // No container of this process runs any more.
        try? FileManager.default.removeItem(atPath: stateRoot)
        try? store.close()
    }

    private static func openStore(
        _ flags: RepoOptions, _ report: @escaping @Sendable (BuildEvent) -> Void
    ) throws -> (store: Store, obstacle: String?) {
        let root = FilePath(flags.backendStoragePath)
        // The probe for an obstacle writes to the store.
        try StoreVersion.check(root)
        do {
            try Store.makeRootIgnoredByGit(root)
            let obstacle = LocalExecution.obstacle(flags)
            return (
                try Store(root: root, layers: obstacle == nil ? .unpacked : .packed) { report(.detail($0)) }, obstacle
            )
        } catch StoreError.system(_, _, let code) where code == .permissionDenied || code == .readOnlyFileSystem {
            let home = root.string == DefaultStore.path && root.string != DefaultStore.ofRoot
            throw UsageError(
                "cannot write to the store \(root): \(code). " + (home ? "Set HOME to" : "Choose")
                    + " a directory that this user may write to" + (home ? ", or choose one" : "")
                    + " with --backend-storage-path")
        }
    }
}
