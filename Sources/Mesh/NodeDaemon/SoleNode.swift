// A node without a mesh: the registry of one host, and a cache of others. Nobody gives it stages to build.
import BlobExchange
import BlobStore
import CommandSupport
import FoundationEssentials
import HTTPMessages
import HTTPTypes
import Linux
package import Logging
import Registry
import RegistryServer
package import Settings
import SystemPackage
import Transport

package struct SoleNode {
    private let settings: NodeSettings
    private let logger: Logger
    private let store: Store
    private let client: RegistryClient
    private let threads = BlockingThreads()
    private let registry: NodeRegistry
    private let distrust: PeerPenalties
    private let cleaning: StoreEvictor

    /// For the answers that are under way when it is asked to end.
    private static let answerTime = Duration.seconds(10)

    package init(_ settings: NodeSettings, _ logger: Logger) throws {
        self.settings = settings
        self.logger = logger
        try FileManager.default.createDirectory(atPath: settings.store, withIntermediateDirectories: true)
        store = try Store(root: FilePath(settings.store)) { logger.info("\($0)") }
        cleaning = StoreEvictor.ofNode(store, settings, logger)
        client = RegistryClient(try RegistryConfiguration.ofNode(settings, logger).forConfiguredRegistries)
        distrust = PeerPenalties(logger: logger)
        registry = try NodeRegistry(
            settings.registry, authority: nil, refusal: { _ in "this node is not part of a mesh" }, store: store,
            threads: threads, missing: UpstreamRegistries(settings.registry.upstreams, client, distrust: distrust),
            logger: logger)
    }

    /// Runs until a signal asks for the end.
    package func run() async throws {
        let listener = try await registry.listen(settings.registry, logger: logger)
        let metrics = try await numbers(of: listener)
        // Before it is said to be up: who reads that may send a signal at once.
        let (stopped, stop) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        let signals = StopSignals(hangsUp: false)
        let reloads = ReloadSignals()
        signals.call { stop.finish() }
        logger.notice(
            "weft node \(settings.name) is up as a standalone registry: set `tls` and `peers` to join a mesh",
            metadata: ["registry": "\(settings.registry.listen)", "store": "\(settings.store)"])
        await withDiscardingTaskGroup { group in
            group.addTask { await listener.run() }
            group.addTask { await metrics?.run() }
            group.addTask { await cleaning.run() }
            group.addTask { await HeapTrimming.run(on: threads) }
            group.addTask {
                await FileMarks.follow({ registry.paths }, reloads) {
                    do {
                        try registry.reload()
                        return true
                    } catch {
                        logger.error("cannot reload certificates", metadata: ["reason": "\(error)"])
                        return false
                    }
                }
            }
            for await _ in stopped {}
            await listener.drain(within: Self.answerTime)
            await metrics?.drain(within: Self.answerTime)
            group.cancelAll()
        }
        try? await client.shutdown()
        try? store.close()
        logger.notice("weft node \(settings.name) has stopped")
    }

    /// Nil where the config names no address for them.
    private func numbers(of listener: Listener) async throws -> Listener? {
        guard let address = settings.metrics else { return nil }
        let metrics = SoleMetrics(
            registry: registry.service, listener: listener, distrust: distrust, store: store)
        return try await Listener.bind(
            address: address.host, port: address.port, tls: nil, service: metrics, limits: .pages, logger: logger)
    }
}

/// What a registry alone has to say: the same names as of a node that builds.
private struct SoleMetrics: HTTPService {
    let registry: RegistryService
    let listener: Listener
    let distrust: PeerPenalties
    let store: Store

    func answer(_ request: ServedRequest) async -> ServedResponse {
        switch request.path {
        case "/health":
            return store.isFull
                ? MetricsPage.answer(.serviceUnavailable, "the disk is full\n") : MetricsPage.answer(.ok, "ok\n")
        case "/metrics":
            var page = MetricsPage()
            page.add(diskOf: store)
            page.addProcessMemory()
            page.add(registry.counters)
            page.add(listener, named: "registry")
            page.add(distrust)
            return MetricsPage.answer(.ok, page.text)
        default: return MetricsPage.answer(.notFound, "there are /metrics and /health\n")
        }
    }
}
