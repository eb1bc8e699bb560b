// Sets up a node's remote cache from its config, with its log lines and metrics.
import BlobStore
import CommandSupport
import Executor
import Images
import Linux
import Logging
import Registry
import RemoteCaching
import RemoteExecution
import Settings
import SystemPackage

extension NodeRemoteCache {
    /// - Parameter registry: has the credentials of the node's user.
    convenience init?(
        _ settings: RemoteCacheSettings?, _ runner: NodeRunner, _ store: Store, _ threads: BlockingThreads,
        _ registry: RegistryClient,
        _ verdicts: StepVerdicts, _ logger: Logger
    ) {
        guard let settings else { return nil }
        let client =
            settings.dockerConfig.map {
                RegistryClient(sharing: registry, as: DockerCredentials(directory: FilePath($0)))
            } ?? registry
        client.expectPush(to: settings.repository)
        let counts = RemoteCacheCounts()
        let host = RemoteCacheHost(
            store: store, threads: threads, trust: .node(verdicts.acceptsCached, verdicts), now: { Clock.seconds },
            warn: { text in
                counts.add(.error)
                logger.warning("\(text)")
            })
        let storage = RegistryStorage(settings.repository, scope: Self.scope, client: client)
        self.init(RemoteCacheEndpoint(storage, on: host), runner: runner, hasMounts: settings.hasMounts, counts: counts)
    }
}

extension MetricsPage {
    mutating func add(remoteCache writer: RemoteCacheWriter?) {
        gauge(
            "weft_remote_cache_pending", "Writes to the remote cache that wait or run.",
            Double(writer?.pendingCount ?? 0))
        for outcome in RemoteCacheCounts.Outcome.allCases {
            counter(
                "weft_remote_cache_total", "Lookups and writes of steps in the remote cache, and its errors.",
                Double(writer?.counts[outcome] ?? 0), ["outcome": outcome.rawValue])
        }
    }
}
